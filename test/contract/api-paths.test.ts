import { expect, it } from 'vitest';
import { OPERATIONS, type Operation } from '../../src/contract/api.ts';

it("gives no operation for agents a path that another one's pattern matches", () => {
  const paths = Object.values<Operation>(OPERATIONS).flatMap(({ agents, path }) => (agents === undefined ? [] : path));
  const matches = (pattern: string, path: string) =>
    new RegExp(`^${pattern.replaceAll(/\{\w+\}/g, '[^/]+')}$`).test(path);

  expect(paths.filter((path) => paths.some((other) => other !== path && matches(other, path)))).toEqual([]);
});
