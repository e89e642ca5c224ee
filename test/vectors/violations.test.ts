import { expect, test } from 'vitest';
import { ErrorBudget } from '../../src/contract/run/pipeline.ts';
import { INITIAL_CONDUCT, applyFactToConduct, type Conduct, type ConductFact } from '../../src/policy/agent/conduct.ts';
import { UnknownViolation } from '../../src/policy/agent/violation.ts';
import { casesOf } from './cases.ts';

interface ViolationCase {
  readonly name: string;
  readonly budget?: object;
  readonly downgrade?: readonly string[];
  readonly overseer?: boolean;
  readonly facts: readonly ConductFact[];
  readonly expect: readonly unknown[];
  readonly end: string;
}

test.each(casesOf('violations') as readonly [string, ViolationCase][])('%s', (_name, each) => {
  const { budget, downgrade = [], overseer = false } = each;
  const policy = { ...ErrorBudget.parse({ ...budget, downgrade }), hasOverseer: overseer };
  let conduct = INITIAL_CONDUCT;
  const answers = each.facts.map((fact) => {
    try {
      const judged = applyFactToConduct(conduct, fact, policy);
      conduct = judged.conduct;
      return judged.judgement;
    } catch (error) {
      if (error instanceof UnknownViolation) return { error: true };
      throw error;
    }
  });

  expect(answers).toEqual(each.expect);
  expect(endOf(conduct)).toBe(each.end);
});

function endOf({ isRevoked, pausedFor }: Conduct): string {
  if (isRevoked) return 'REVOKED';
  return pausedFor.length > 0 ? 'PAUSED' : 'RUNNING';
}
