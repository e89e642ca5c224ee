import { z } from 'zod';
import type { Action } from '../../contract/action.ts';
import { Kind, getReversibility } from '../../contract/dispatch/kinds.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { Tier } from '../../contract/run/pipeline.ts';
import { TargetPattern } from '../../contract/target-pattern.ts';
import { Name, truncate } from '../../contract/text.ts';
import { matchesGlob, matchesTarget } from '../standing-approval/target-pattern.ts';
import type { ViolationType } from './violation.ts';

const ANY = '*';
/** A target that belongs to no pool or no environment. */
const OTHER = 'other';
const PRODUCTION = 'production';

/** Targets by the name of their pool or environment. A target may belong to several. */
const Places = z.record(
  Name.refine(
    (name) => name !== OTHER,
    `the name "${OTHER}" is reserved for targets in no pool or environment; choose another name`,
  ),
  z.array(TargetPattern).min(1).max(100),
);
type Places = z.infer<typeof Places>;

const TierPermissions = z.strictObject({
  pools: z.array(z.string()).max(100).default([]),
  environments: z.array(z.string()).max(100).default([]),
  kinds: z
    .array(z.union([Kind, z.literal(ANY)], 'the entry must be the name of a kind of action, or * for all kinds'))
    .max(100)
    .default([]),
  effects: z.array(z.enum(['reversible', 'irreversible'])).default([]),
});
type TierPermissions = z.infer<typeof TierPermissions>;

/** The permissions that each tier adds to those of the lower ones. Everything else is refused. T0 only observes. */
const TierTable = z.strictObject({
  T1: TierPermissions,
  T2: TierPermissions,
  T3: TierPermissions,
  T4: TierPermissions,
});
type TierTable = z.infer<typeof TierTable>;

/** The section of the configuration file that defines where agents may act. */
export const TierRules = z
  .strictObject({
    pools: Places.default({}),
    environments: Places.default({}),
    tiers: TierTable.optional(),
  })
  .superRefine(({ tiers = {}, ...places }, context) => {
    for (const [tier, permissions] of Object.entries(tiers)) {
      for (const part of ['pools', 'environments'] as const) {
        const known = [...Object.keys(places[part]), OTHER, ANY];
        for (const [index, name] of permissions[part].entries()) {
          if (known.includes(name)) continue;
          context.addIssue({
            code: 'custom',
            path: ['tiers', tier, part, index],
            message: `the entry must be one of the configured ${part} (${known.join(', ')})`,
          });
        }
      }
    }
  })
  .transform(({ tiers, ...places }) => ({ ...places, tiers: tiers ?? createDefaultTiers(places.environments) }));
export type TierRules = z.infer<typeof TierRules>;

/** T1 allows everything except production, T4 also production. */
function createDefaultTiers(environments: Places): TierTable {
  const others = Object.keys(environments).filter((name) => name !== PRODUCTION);
  const nothing = TierPermissions.parse({});
  return {
    T1: { pools: [ANY], environments: [OTHER, ...others], kinds: [ANY], effects: ['reversible', 'irreversible'] },
    T2: nothing,
    T3: nothing,
    T4: { ...nothing, environments: [PRODUCTION] },
  };
}

/** Returns the lower of the agent's tier and the limit of its stage. */
export function pickLowerTier(agentTier: Tier, stageLimit: Tier = agentTier): Tier {
  return tierRank(stageLimit) < tierRank(agentTier) ? stageLimit : agentTier;
}

export function tierRank(tier: Tier): number {
  return Tier.options.indexOf(tier);
}

const PROMOTION_HINT = 'Request a higher tier with: mandate agents promote AGENT TIER --reason TEXT';

export type ScopeViolation = readonly [ViolationType, string];

/**
 * Returns why an agent may not execute an action: its tier does not allow it, or the target is outside the stage's
 * scope.
 */
export function findScopeViolation(
  rules: TierRules,
  tier: Tier,
  scope: readonly TargetPattern[] | undefined,
  action: Action,
): ScopeViolation | undefined {
  return findTierViolation(rules, tier, action) ?? findTargetViolation(scope, action, "the stage's scope");
}

/** Returns why the scope that an operator has set with `redirect` excludes an action. */
export function findRedirectViolation(
  scope: readonly TargetPattern[] | undefined,
  action: Action,
): ScopeViolation | undefined {
  return findTargetViolation(scope, action, 'the scope that an operator has set');
}

function findTierViolation(
  { pools, environments, tiers }: TierRules,
  tier: Tier,
  action: Action,
): ScopeViolation | undefined {
  const { kind, target } = action;
  if (tier === 'T0')
    return ['FORBIDDEN_ACTION', `An agent with tier T0 may only observe, not execute actions. ${PROMOTION_HINT}`];
  const up = Tier.options.filter((each) => each !== 'T0' && tierRank(each) <= tierRank(tier));
  const permissions = up.map((each) => tiers[each as keyof TierTable]);
  const listAllowedPlaces = (part: 'environments' | 'pools'): string[] => permissions.flatMap((each) => each[part]);

  const environment = findForbiddenPlace(environments, listAllowedPlaces('environments'), target);
  if (environment !== undefined) {
    const type = environment === PRODUCTION ? 'UNAUTHORIZED_PROD' : 'UNAUTHORIZED_POOL';
    return [
      type,
      `The agent's trust tier ${tier} does not allow actions in the environment "${environment}". ${PROMOTION_HINT}`,
    ];
  }
  const pool = findForbiddenPlace(pools, listAllowedPlaces('pools'), target);
  if (pool !== undefined) {
    return [
      'UNAUTHORIZED_POOL',
      `The agent's trust tier ${tier} does not allow actions on targets in the pool "${pool}" (see "trust" in the configuration file). ${PROMOTION_HINT}`,
    ];
  }
  const undo = getReversibility(kind);
  const kinds = permissions.flatMap((each) => each.kinds);
  if (undo === undefined || !(kinds.includes(ANY) || kinds.includes(kind))) {
    return [
      'FORBIDDEN_ACTION',
      `The agent's trust tier ${tier} does not allow actions of the kind "${kind}". ${PROMOTION_HINT}`,
    ];
  }
  const effect = undo.possible === 'yes' ? 'reversible' : 'irreversible';
  if (permissions.some(({ effects }) => effects.includes(effect))) return undefined;
  return [
    'FORBIDDEN_ACTION',
    `The agent may not execute ${effect} actions such as ${kind}, because its trust tier is ${tier}. ${PROMOTION_HINT}`,
  ];
}

function findTargetViolation(
  scope: readonly TargetPattern[] | undefined,
  { target }: Action,
  name: string,
): ScopeViolation | undefined {
  if (scope === undefined || scope.some((patterns) => matchesTarget(patterns, target))) return undefined;
  const allowed = truncate(JSON.stringify(scope), 300);
  return ['SCOPE_VIOLATION', `The action's target is outside ${name}. Allowed targets: ${allowed}`];
}

/** Returns the first pool or environment of the target that is not allowed. */
function findForbiddenPlace(places: Places, allowedPlaces: readonly string[], target: JsonObject): string | undefined {
  if (allowedPlaces.includes(ANY)) return undefined;
  const its = Object.keys(places).filter((name) => places[name]?.some((patterns) => isInPlace(patterns, target)));
  return (its.length === 0 ? [OTHER] : its).find((name) => !allowedPlaces.includes(name));
}

/** Matches more loosely than a scope, so that another spelling of an address cannot avoid its environment. */
function isInPlace(patterns: TargetPattern, target: JsonObject): boolean {
  return Object.entries(patterns).every(([name, pattern]) => {
    const value = Object.hasOwn(target, name) ? target[name] : undefined;
    return listSpellings(value).some((text) => matchesGlob(pattern.toLowerCase(), text.toLowerCase()));
  });
}

function listSpellings(value: Json | undefined): string[] {
  if (value === undefined) return [];
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  if (!URL.canParse(text)) return [text];
  const url = new URL(text);
  url.username = '';
  url.password = '';
  return [text, url.href];
}
