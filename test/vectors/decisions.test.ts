import { expect, test } from 'vitest';
import { Confidence, EnforcementMode } from '../../src/contract/enforcement.ts';
import {
  EnforcementPolicy,
  validateEnforcementPolicy,
  findHighestConfidence,
  recommendIntervention,
} from '../../src/policy/enforcement/recommendation.ts';
import { casesOf } from './cases.ts';
import { answerOf, expected, ladderOf, read, Refused, type LadderFields } from './ladders.ts';

interface DecisionCase extends LadderFields {
  readonly policy?: object;
  readonly policyOn?: LadderFields;
  readonly verdict: { readonly arguments?: readonly { readonly confidence: unknown }[]; readonly confidence?: unknown };
  readonly mode?: unknown;
  readonly expect: unknown;
}

test.each(casesOf('decisions') as readonly [string, DecisionCase][])('%s', (_name, each) => {
  expect(answerOf(() => answerTo(each))).toEqual(expected(each.expect));
});

function answerTo({ policy: given = {}, policyOn = {}, verdict, mode: givenMode, ...fields }: DecisionCase): unknown {
  const ladder = ladderOf(fields);
  const policy = read(EnforcementPolicy, given);
  const [fault] = validateEnforcementPolicy(policy, ladderOf(policyOn));
  if (fault !== undefined) throw new Refused(classOf(fault));
  const mode = EnforcementMode.safeParse(givenMode ?? 'enforce');
  if (!mode.success) throw new Refused('unknown_mode');
  const { confidence: own = 'NONE', arguments: all = [{ confidence: own }] } = verdict;
  const confidence = findHighestConfidence(
    all.map((one) => {
      const known = Confidence.safeParse(one.confidence);
      if (!known.success) throw new Refused('unknown_confidence');
      return known.data;
    }),
  );
  const found = { confidence, reason: 'it appears nowhere', unsupported: [] };
  const { intervention, reason } = recommendIntervention('act', found, { policy, ladder, mode: mode.data });
  return {
    confidence,
    intervention,
    failSafe: reason.includes(' was used, because the setting enforcement.policy is invalid: '),
  };
}

function classOf([field, message]: readonly [string, string]): string {
  const [, harder] = /^"\w+" must not be stricter than "(\w+)"/.exec(message) ?? [];
  if (harder === undefined) return 'unknown_rung';
  return harder === 'ceiling' && field !== 'floor' ? 'above_ceiling' : `${field}_above_${harder}`;
}
