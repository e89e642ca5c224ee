import { expect, it } from 'vitest';
import { looksLikeError, looksLikeFailedAction } from '../../packages/tools/shared/guessed-error.ts';
import { VECTORS } from './result-vectors.ts';

const { errors, failures, successes } = VECTORS;

it.each(errors)('$result looks like an error', ({ result }) => {
  expect(looksLikeError(result)).toBe(true);
});

it.each([...failures, ...successes])("$result doesn't", ({ result }) => {
  expect(looksLikeError(result)).toBe(false);
});

it.each([...errors, ...failures])('the new result $result of an action may report a failure', ({ result, input }) => {
  expect(looksLikeFailedAction(result, { kind: 'send', payload: input })).toBe(true);
});

it.each(successes)("the new result $result of an action doesn't", ({ result, input, tool = 'send' }) => {
  expect(looksLikeFailedAction(result, { kind: tool, payload: input })).toBe(false);
});
