import { expect, it } from 'vitest';
import { refusalReportsLostAnswer, reportsLostAnswer } from '../../packages/tools/shared/lost-answer.ts';
import { VECTORS } from './result-vectors.ts';

it.each(VECTORS.lostAnswers)('the other system may still have acted after %j', (error) => {
  expect([reportsLostAnswer(error), refusalReportsLostAnswer(error)]).toEqual([true, true]);
});

it.each(VECTORS.refusals)('the refusal %j is an answer', (error) => {
  expect(refusalReportsLostAnswer(error)).toBe(false);
});
