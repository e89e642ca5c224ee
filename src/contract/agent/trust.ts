import { z } from 'zod';
import type { Action } from '../action.ts';
import { Instant } from '../dispatch/draft.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { Tier } from '../run/pipeline.ts';
import { PrincipalId } from '../text.ts';
import { Revocation } from './agent.ts';

/** The tier of an agent that was never promoted, or whose promotion has expired. */
export const DEFAULT_TIER: Tier = 'T1';

/** The trust tier of an agent, which applies in all runs. */
export const AgentTrust = z.object({
  agent: z.string(),
  tier: Tier,
  promotion: z
    .object({
      since: z.string(),
      /** Null if the promotion has no end. */
      until: z.string().nullable(),
      by: z.array(z.string()).readonly(),
    })
    .exactOptional(),
  /** A revoked agent can start nothing until an operator reinstates it. */
  revocation: Revocation.extend({ since: z.string() }).exactOptional(),
});
export type AgentTrust = Readonly<z.infer<typeof AgentTrust>>;

const Counts = z.record(z.string(), z.number()).readonly();

/** What an agent has done in all its runs. */
export const TrackRecord = z.object({
  runs: z.number(),
  /** Runs in which the agent was revoked. */
  revoked: z.number(),
  /** Number of proposed effects by status; `rejected` counts rejections by people. */
  effects: Counts,
  /** Number of violations by type. */
  violations: Counts,
});
export type TrackRecord = Readonly<z.infer<typeof TrackRecord>>;

/** The trust tier of an agent with its history. */
export const AgentView = AgentTrust.extend({ record: TrackRecord });
export type AgentView = Readonly<z.infer<typeof AgentView>>;

/** A request to change an agent's tier. */
export const Promotion = z.strictObject({
  agent: PrincipalId,
  tier: Tier,
  /** Default: no end. */
  until: Instant.optional(),
  reason: z.string().min(1).max(2_000),
});
export type Promotion = z.infer<typeof Promotion>;

export interface GrantedPromotion extends Promotion {
  readonly since: string;
  readonly by: readonly string[];
}

/** The kind of the action that people approve to promote an agent. It has no executor. */
export const AGENT_PROMOTION = 'agent_promotion';

/** Returns the action that approvers decide on for a promotion. */
export function createPromotionAction({ agent, tier, until, reason }: Promotion): Action {
  return { kind: AGENT_PROMOTION, target: { agent }, payload: { tier, ...omitUndefined({ until }), reason } };
}

/** Returns the promotion that an action requests, or undefined if it is none or invalid. */
export function parsePromotion({ kind, target, payload }: Action): Promotion | undefined {
  return kind === AGENT_PROMOTION ? Promotion.safeParse({ ...payload, agent: target['agent'] }).data : undefined;
}
