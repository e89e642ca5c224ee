import { expect, test } from 'vitest';
import type { Json } from '../../src/contract/json.ts';
import { createCorrectiveResult, containsBlockedMark } from '../../src/policy/enforcement/corrective-result.ts';
import { listScalars } from '../../src/policy/enforcement/provenance.ts';
import { casesOf } from './cases.ts';

interface CorrectiveCase {
  readonly input: {
    readonly tool: string;
    readonly arguments: readonly { readonly name: string; readonly unsupportedParts: readonly string[] }[];
    readonly reason?: string;
    readonly readTool?: string;
  };
  readonly expect: {
    readonly fields?: object;
    readonly absentFields?: readonly string[];
    readonly mustContain?: readonly string[];
    readonly mustNotContain?: readonly string[];
    readonly notAsFieldOrKey?: readonly string[];
  };
}

test.each(casesOf('corrective') as readonly [string, CorrectiveCase][])('%s', (_name, { input, expect: wanted }) => {
  const { arguments: args, ...others } = input;
  const unsupported = args.map(({ name: argument, unsupportedParts: parts }) => ({ argument, parts }));
  const result = createCorrectiveResult({ ...others, unsupported });

  expect(result).toMatchObject(wanted.fields ?? {});
  expect(Object.keys(result).filter((field) => wanted.absentFields?.includes(field))).toEqual([]);
  const texts = listScalars(result);
  const keys = keysIn(result);
  const all = texts.join('\n').toLowerCase();
  for (const text of wanted.mustContain ?? []) expect(all).toContain(text.toLowerCase());
  for (const text of wanted.mustNotContain ?? []) {
    for (const each of [...texts, ...keys]) expect(each).not.toContain(text);
  }
  const outside = listScalars(withoutParts(result));
  for (const text of wanted.notAsFieldOrKey ?? []) expect([...outside, ...keys]).not.toContain(text);
  expect(JSON.stringify(createCorrectiveResult({ ...others, unsupported }))).toBe(JSON.stringify(result));
  expect(containsBlockedMark({ told: [result] })).toBe(true);
});

function keysIn(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [];
  const names = Array.isArray(value) ? [] : Object.keys(value);
  return [...names, ...Object.values(value).flatMap(keysIn)];
}

function withoutParts(value: Json): Json {
  return JSON.parse(JSON.stringify(value, (name, member: Json) => (name === 'parts' ? [] : member))) as Json;
}
