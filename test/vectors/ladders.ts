import { expect } from 'vitest';
import type { z } from 'zod';
import { listFaults } from '../../src/contract/issues.ts';
import { LadderSettings, type Ladder } from '../../src/policy/enforcement/ladder.ts';

/** The fields of a case that define a ladder. */
export interface LadderFields {
  readonly added?: unknown;
  readonly rungs?: unknown;
  readonly default?: unknown;
}

export function ladderOf({ added, rungs, default: fallback }: LadderFields): Ladder {
  const given = { added, rungs, default: fallback };
  return read(LadderSettings, Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)));
}

/** The vectors' names for errors that Mandate describes in text. */
const CLASSES: readonly (readonly [RegExp, string])[] = [
  [/^rungs: the list must contain at least 1 intervention/, 'empty'],
  // Also matches a missing value if WARN is no rung.
  [/^default: .*the default must be an intervention that /, 'unknown_default'],
  [/ is missing; /, 'missing_field'],
  [/ unknown field; /, 'unknown_field'],
  [/name: the text must not be blank/, 'empty_name'],
  [/rank: the rank must be at least 0/, 'negative_rank'],
  [/name: the name must differ from the name of /, 'duplicate_name'],
  [/rank: the rank must differ from the rank of /, 'duplicate_rank'],
  [/substitutes: substitutes must be false if dispatches is true/, 'substitute_dispatches'],
  [/ must be (text|a number|a whole number|true or false|a list|an object)/, 'wrong_type'],
];

/** Parses a configuration, or throws the class of its first error. */
export function read<S extends z.ZodType>(schema: S, value: unknown): z.output<S> {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [fault] = listFaults(parsed.error, value);
  const text = `${fault?.path}: ${fault?.message}`;
  throw new Refused(CLASSES.find(([words]) => words.test(text))?.[1] ?? text);
}

/** A refusal with the vectors' name for it. */
export class Refused extends Error {}

/** Returns the result of a function, or the vectors' name for its refusal. */
export function answerOf(answer: () => unknown): unknown {
  try {
    return answer();
  } catch (thrown) {
    if (thrown instanceof Refused) return { error: thrown.message };
    throw thrown;
  }
}

/** Returns the expected result. If a refusal lists several classes, any of them is correct. */
export function expected(given: unknown): unknown {
  const { error, cost } = given as { readonly error?: string[]; readonly cost?: number };
  if (cost !== undefined) return { cost: expect.closeTo(cost, 9) as number };
  return error === undefined ? given : { error: expect.toBeOneOf(error) as string };
}
