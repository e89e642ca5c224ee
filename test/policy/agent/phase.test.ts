import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  isAllowedTransition,
  nextPhase,
  outputClass,
  PHASES,
  UnknownPhase,
  type Phase,
} from '../../../src/policy/agent/phase.ts';

test('phases cannot be skipped or repeated, and nothing follows the last one', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...PHASES), { maxLength: 200 }), (attempts) => {
      const path = attempts.reduce<Phase[]>(
        (walked, to) => {
          const from = walked.at(-1) ?? 'BOOTSTRAP';
          return isAllowedTransition(from, to) ? [...walked, to] : walked;
        },
        ['BOOTSTRAP'],
      );

      const steps = path.filter((phase) => phase !== 'REVOKED');
      expect(steps).toEqual(PHASES.slice(0, steps.length));
      expect(path.indexOf('REVOKED')).toBeOneOf([-1, path.length - 1]);
      expect(path).not.toEqual([...PHASES]);
    }),
  );
});

test('the phases lead from the first to EXIT', () => {
  const path: Phase[] = [];
  for (let phase: Phase | null = 'BOOTSTRAP'; phase !== null; phase = nextPhase(phase)) path.push(phase);

  expect(path).toEqual(PHASES.filter((phase) => phase !== 'REVOKED'));
});

test('an unknown phase is an error that lists the known ones', () => {
  expect(() => nextPhase('execute')).toThrow(UnknownPhase);
  expect(() => isAllowedTransition('EXIT', 'DEPLOY')).toThrow(
    'Unknown phase "DEPLOY"; allowed: BOOTSTRAP, PREFLIGHT, PLAN',
  );
  expect(() => outputClass('__proto__')).toThrow(UnknownPhase);
});
