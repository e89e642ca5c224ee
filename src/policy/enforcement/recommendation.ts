import { z } from 'zod';
import { Confidence, type EnforcementMode, type Recommendation, type Detection } from '../../contract/enforcement.ts';
import { clampIntervention, findIntervention, OBSERVE, requireIntervention, type Ladder, type Rung } from './ladder.ts';

export function findHighestConfidence(confidences: readonly Confidence[]): Confidence {
  return Confidence.options.findLast((each) => confidences.includes(each)) ?? 'NONE';
}

/** The rung for each confidence, between a floor and a ceiling. */
export const EnforcementPolicy = z.strictObject({
  high: z.string().default('BLOCK'),
  low: z.string().default('WARN'),
  none: z.string().default(OBSERVE),
  floor: z.string().default('WARN'),
  ceiling: z.string().default('BLOCK'),
});
export type EnforcementPolicy = z.infer<typeof EnforcementPolicy>;

type Field = keyof EnforcementPolicy;

// A lower confidence must not lead to a harder rung, and no rung may be above the ceiling.
const ORDER: readonly (readonly [softer: Field, harder: Field])[] = [
  ['low', 'high'],
  ['none', 'low'],
  ['floor', 'ceiling'],
  ['floor', 'low'],
  ['high', 'ceiling'],
  ['low', 'ceiling'],
  ['none', 'ceiling'],
];

/** Returns the faults of a policy on a ladder, with their fields. */
export function validateEnforcementPolicy(policy: EnforcementPolicy, ladder: Ladder): (readonly [Field, string])[] {
  const known = ladder.rungs.map(({ name }) => name).join(', ');
  const unknown = EnforcementPolicy.keyof().options.filter(
    (field) => findIntervention(ladder, policy[field]) === undefined,
  );
  if (unknown.length > 0)
    return unknown.map((field) => [field, `"${field}" must be one of ${known}, given ${policy[field]}`]);
  const getRungRank = (field: Field): number => requireIntervention(ladder, policy[field]).rank;
  return ORDER.filter(([softer, harder]) => getRungRank(softer) > getRungRank(harder)).map(([softer, harder]) => [
    softer,
    `"${softer}" must not be stricter than "${harder}": ${softer} is ${policy[softer]}, and ${harder} is ${policy[harder]}; choose a milder intervention for ${softer}, or a stricter one for ${harder}`,
  ]);
}

/** The enforcement settings of one run. */
export interface EnforcementTerms {
  readonly policy: EnforcementPolicy;
  readonly ladder: Ladder;
  readonly mode: EnforcementMode;
}

/** The recommendation of the policy alone, without the mode of the run. */
export interface Recommended extends Recommendation {
  readonly decided: string;
}

/**
 * Recommends an intervention for a verdict. A policy for another ladder results in the default rung, which allows the
 * action.
 */
export function recommendIntervention(
  tool: string,
  verdict: Detection,
  { policy, ladder, mode }: EnforcementTerms,
): Recommended {
  const [fault] = validateEnforcementPolicy(policy, ladder);
  const decided = fault === undefined ? chooseInterventionByPolicy(verdict.confidence, policy, ladder) : ladder.default;
  const reason =
    fault === undefined
      ? verdict.reason
      : `${verdict.reason} (the default intervention ${ladder.default.name} was used, because the setting enforcement.policy is invalid: ${fault[1]})`;
  return {
    ...verdict,
    tool,
    reason,
    decided: decided.name,
    intervention: limitInterventionToMode(mode, decided, ladder).name,
  };
}

function chooseInterventionByPolicy(confidence: Confidence, policy: EnforcementPolicy, ladder: Ladder): Rung {
  const { high, low, none, floor, ceiling } = policy;
  if (confidence === 'NONE') return requireIntervention(ladder, none);
  return clampIntervention(ladder, confidence === 'HIGH' ? high : low, floor, ceiling);
}

function limitInterventionToMode(mode: EnforcementMode, decided: Rung, ladder: Ladder): Rung {
  const observe = requireIntervention(ladder, OBSERVE);
  switch (mode) {
    case 'enforce':
      return decided;
    case 'shadow':
      return observe;
    case 'advisory': {
      const most = Math.min(decided.rank, findIntervention(ladder, 'WARN')?.rank ?? Infinity);
      return ladder.rungs.findLast(({ dispatches, rank }) => dispatches && rank <= most) ?? observe;
    }
  }
}
