import { expect, it } from 'vitest';
import { listSurface, readReleasedSurface } from './support/public-surface.ts';

it('keeps every released export, member, command, option, route, setting and message', async () => {
  const offered = new Set(await listSurface());

  expect(readReleasedSurface().filter((line) => !offered.has(line))).toEqual([]);
});
