import { z } from 'zod';
import type { Action } from './action.ts';
import { parsePromotion } from './agent/trust.ts';
import { Instant } from './dispatch/draft.ts';
import { Kind } from './dispatch/kinds.ts';
import { ApprovalSettings } from './run/pipeline.ts';
import { TextRecord, TargetPattern } from './target-pattern.ts';
import { Line, PrincipalId } from './text.ts';

/** Matches every reversible kind. Irreversible kinds must be named. */
export const ANY_REVERSIBLE_KIND = '*';

/** A decimal number as text, because JSON numbers are not exact. */
const Amount = z
  .string()
  .regex(
    /^(0|[1-9]\d{0,29})(\.\d{1,30})?$/,
    'an amount must be a decimal number as text, such as "250.00", without sign or leading zeros',
  );

/** Conditions that an action must meet to be approved in advance. All of them apply. */
export const StandingApprovalScope = z
  .strictObject({
    kinds: z
      .array(
        z.union(
          [Kind, z.literal(ANY_REVERSIBLE_KIND)],
          `each entry must be an action kind, or ${ANY_REVERSIBLE_KIND} for all reversible kinds`,
        ),
      )
      .min(1)
      .max(20),
    /** At least one must match. */
    targets: z.array(TargetPattern).min(1).max(50),
    /** Exact ids of agents. */
    agents: z.array(PrincipalId).min(1).max(50),
    /** Default: any run. */
    run: Line.min(1).max(200).exactOptional(),
    /** Maximum values for fields of the payload, by JSON Pointer (RFC 6901). */
    maxAmounts: TextRecord.pipe(
      z.record(z.string().regex(/^\/.{0,199}$/, 'the amount field must be a JSON Pointer like /amount'), Amount),
    ).default({}),
  })
  .meta({ id: 'MandateScope' });
export type StandingApprovalScope = z.infer<typeof StandingApprovalScope>;

/** A standing approval as stored. */
export const StandingApproval = z
  .strictObject({
    id: z
      .string()
      .regex(
        /^[A-Za-z0-9_-]{22,100}$/,
        'a standing approval ID must be 22 to 100 letters, digits, hyphens or underscores',
      ),
    scope: StandingApprovalScope,
    /** Number of actions that it covers in total. */
    maxUses: z.int().min(1).max(1_000_000),
    expiresAt: Instant,
    reason: z.string().min(1).max(2_000),
  })
  .meta({ id: 'Mandate' });
export type StandingApproval = z.infer<typeof StandingApproval>;

/** A standing approval with its uses and withdrawal. */
export const StandingApprovalRecord = StandingApproval.extend({
  requestId: z.string(),
  grantedBy: z.array(z.string()).readonly(),
  grantedAt: z.string(),
  uses: z.number(),
  withdrawnAt: z.string().nullable(),
  withdrawnBy: z.string().nullable(),
  withdrawnBecause: z.string().nullable(),
}).meta({ id: 'MandateRecord' });
export type StandingApprovalRecord = Readonly<z.infer<typeof StandingApprovalRecord>>;

/** What happened to a standing approval, or to the request for one, after its withdrawal. */
export const WithdrawalOutcome = z.union([
  z.object({ outcome: z.enum(['withdrawn', 'already_withdrawn']), mandate: StandingApprovalRecord }),
  z.object({ outcome: z.literal('taken_back').describe('the request was cancelled before its approval') }),
  z.object({
    outcome: z.literal('asked').describe('no worker has cancelled the request yet; try again when a worker is running'),
  }),
  z.object({
    outcome: z.literal('not_granted'),
    status: z.string().describe('the final status of the request for the standing approval'),
  }),
]);
export type WithdrawalOutcome = z.infer<typeof WithdrawalOutcome>;

export type GrantedStandingApproval = Omit<
  StandingApprovalRecord,
  'uses' | 'withdrawnAt' | 'withdrawnBy' | 'withdrawnBecause'
>;

/** The kind of the action that people approve to grant a standing approval. It has no executor. */
export const MANDATE_GRANT = 'mandate_grant';

/** A standing approval with the approvers who must grant it. */
export const StandingApprovalInput = z.strictObject({
  mandate: StandingApproval,
  /** This person cannot decide the request, unless the rule allows it. */
  requester: PrincipalId,
  approval: ApprovalSettings,
});
export type StandingApprovalInput = z.infer<typeof StandingApprovalInput>;
export type GrantRequest = z.input<typeof StandingApprovalInput>;

export function standingApprovalAction({ id, scope, maxUses, expiresAt, reason }: StandingApproval): Action {
  return { kind: MANDATE_GRANT, target: { mandate: id }, payload: { scope, maxUses, expiresAt, reason } };
}

/** Returns the standing approval that an action requests, which may be invalid. */
export function getRequestedStandingApproval({ target, payload }: Action): unknown {
  return { ...payload, id: target['mandate'] };
}

const Granting = z.object({ scope: z.object({ agents: z.array(z.string()) }) });

/**
 * Returns the agents that would gain rights from an action: those of a standing approval, or the one to be promoted.
 */
export function listAgentsGainingRights(action: Action): readonly string[] {
  const { kind, payload } = action;
  const promotion = parsePromotion(action);
  if (promotion !== undefined) return [promotion.agent];
  return (kind === MANDATE_GRANT && Granting.safeParse(payload).data?.scope.agents) || [];
}

export const GrantOutcome = z.object({
  mandateId: z.string(),
  /** Digest of the standing approval that people are asked about. */
  digest: z.string(),
  status: z.enum(['pending', 'granted', 'rejected', 'expired', 'cancelled', 'refused']),
  /** Absent if the standing approval was refused without a request. */
  requestId: z.string().exactOptional(),
  grantedBy: z.array(z.string()).readonly().exactOptional(),
  error: z.string().exactOptional(),
});
export type GrantOutcome = Readonly<z.infer<typeof GrantOutcome>>;

/** How a withdrawn request for a standing approval ended; `pending` if it is still open. */
export type StandingRequestStatus = GrantOutcome['status'] | 'taken_back';

/** Fixed approvers for all standing approvals, in place of those that a request names. */
export const StandingApprovalApprovers = ApprovalSettings.pick({ approvers: true, rule: true });
export type StandingApprovalApprovers = z.infer<typeof StandingApprovalApprovers>;
