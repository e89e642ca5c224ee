import { expect, it } from 'vitest';
import { findStepNeed } from '../../../src/policy/plan/allowed.ts';
import type { ListedStep } from '../../../src/policy/plan/state.ts';

it.each([
  ['nobody as it is', {}, {}, undefined],
  ['a person if it resembles a rejected action', { resembles: { was: 'rejected' } }, {}, 'warning'],
  ['a person if it may repeat an earlier action', {}, { mayRepeat: true }, 'warning'],
])('a step that the rules allow needs %s', (_case, step, more, code) => {
  const listed = { step: { warnings: [], ...step }, ...more } as unknown as ListedStep;

  expect(findStepNeed(listed, true, undefined)?.code).toBe(code);
});
