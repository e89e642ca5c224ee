import { randomUUID } from 'node:crypto';
import os from 'node:os';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import type { SignedDraft } from '../../contract/dispatch/draft.ts';
import { getClaimSeconds } from '../../contract/dispatch/kinds.ts';
import type { ActionCopy } from '../../contract/dispatch/usage.ts';
import { truncate } from '../../contract/text.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { wasApprovedDespite } from '../../policy/dispatch/action-key.ts';
import { toRecoverableOutcome, type DraftState } from '../../policy/dispatch/draft-state.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import type { ActionJudgement } from '../../rules/judge-action.ts';
import type { ClaimRequest } from '../../store/dispatch/claim.ts';
import type { ClaimResult, ClaimTerms, RepeatTerms } from '../../store/dispatch/claims.ts';
import { PossibleClaim, type RequestUpdate, type StoredRequest } from '../../store/approval/requests.ts';
import type { StandingApprovalUse } from '../../store/standing-approvals.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { buildDraftUpdate } from '../approval/request-change.ts';
import { applyActionClaimRefusal } from './claim-refusal.ts';
import { digestForDuplicates } from './duplicate-digests.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import type { ExecutableDraft } from './claim-checks.ts';
import type { RecheckWait } from './recheck-at-claim.ts';
import type { WrittenClaim } from './settle-outcome.ts';
import { isRepeatAccepted } from '../../policy/dispatch/identical.ts';

// If the database takes longer, the draft is judged again, since it may have been stopped in the meantime.
export const CLAIM_WITHIN_MS = 5_000;

export interface DraftToClaim extends ExecutableDraft {
  /** Set if the claim is only a trial, because the step has to wait for this recheck. */
  readonly recheck: RecheckWait | undefined;
  /** Undefined for a kind that the rules don't govern. */
  readonly ruled: ActionJudgement | undefined;
  readonly repeats: RepeatTerms | undefined;
}

export interface StoredClaim {
  /** The version of the request that contains the claim. */
  readonly version: number;
  readonly claimedMs: number;
  /** The deadline of the effect, including any wait for its worker or server. */
  readonly dueMs: number;
  readonly written: WrittenClaim;
  readonly copy: ActionCopy;
}

export interface Unclaimed {
  readonly kind: 'unclaimed';
  readonly nextStep: RequestProgress;
}

type ClaimTry =
  | { readonly kind: 'claimed'; readonly claim: StoredClaim }
  | Unclaimed
  /** The request is no longer the one that was checked, or the transaction began too late. */
  | { readonly kind: 'changed' }
  /** Nothing prevented the trial, which was rolled back. */
  | { readonly kind: 'possible'; readonly recheck: RecheckWait };

type TransactionAnswer = { readonly kind: 'claimed'; readonly version: number } | Unclaimed;

/** Runs the claim's transaction, if the request still has the version that was checked. */
export async function tryClaim(
  existing: StoredRequest,
  signed: SignedDraft,
  { action, attestations, ruled, repeats, recheck }: DraftToClaim,
  approved: DraftState,
  { call }: ActivityCall,
  { store, limits }: ExecutorDeps,
): Promise<ClaimTry> {
  const { request, mandate, approvedBy = '', expiresAtMs, isKeyConfirmed = false } = approved;
  const { draft } = signed;
  const { id, kind, run, agent, digest, keyId } = draft;
  const claimedMs = Date.now();
  const dueMs = claimedMs + getClaimSeconds(kind, request.timeoutSeconds, request.ttlSeconds) * 1_000;
  const claim: ClaimRequest = {
    draftId: id,
    digest,
    kind,
    run,
    agent,
    provider: action.provider,
    worker: `${process.pid}@${os.hostname()}`,
    time: new Date(claimedMs).toISOString(),
    dueAt: new Date(dueMs).toISOString(),
    signed,
  };
  const digests = digestForDuplicates(draft, action, ruled !== undefined);
  const usage = { ...digests, ...(ruled && { charges: ruled.charges }), claimedAt: claim.time };
  const terms: ClaimTerms = {
    ...limits,
    attestations: attestations.map((each) => each.id),
    mandate,
    repeats,
    corrections: {
      values: { ...digests, digest, adjustments: draft.adjustments },
      isKnown: (other) => isRepeatAccepted(existing.state, other),
    },
    duplicates: {
      ...digests,
      isKeyConfirmed,
      // Approvers can accept a possible duplicate, but nobody can let a key run twice.
      isKnown: (other) => digests.key === undefined && wasApprovedDespite(existing.state, other),
    },
  };
  const recordStartInDraft = (changing: DraftLifecycle, use: StandingApprovalUse | undefined): void => {
    changing.draft = { ...changing.draft, ...usage, ...(ruled && { finalRuling: ruled.ruling }) };
    changing.addRecords(ruled?.records ?? []);
    changing.recordExecutionStart({ digest, keyId, approvedBy }, attestations, use, claimedMs);
  };
  const createUpdate = (state: RequestState, result: ClaimResult): RequestUpdate<TransactionAnswer> => {
    const update = buildDraftUpdate(state, claimedMs, (changing) => {
      changing.addLimitAlertNotifications('alerts' in result ? result.alerts : []);
      if (result.claimed) recordStartInDraft(changing, result.use);
      else applyActionClaimRefusal(changing, state, result, { draft, ...digests }, claimedMs);
    });
    const createCallerAnswer = (version: number): TransactionAnswer =>
      result.claimed
        ? { kind: 'claimed', version }
        : { kind: 'unclaimed', nextStep: update.createCallerAnswer(version) };
    return { ...update, createCallerAnswer };
  };
  const caller = {
    id,
    // Distinguishes the attempts of one call, so that only one of them owns the claim.
    call: `${call}/${randomUUID()}`,
    nowMs: claimedMs,
    version: existing.version,
    isTrial: recheck !== undefined,
    byMs: Math.min(claimedMs + CLAIM_WITHIN_MS, expiresAtMs),
  };

  let answer: TransactionAnswer | 'changed';
  try {
    answer = await store.requests.claimRequestEffect(caller, claim, { ...terms, charges: usage.charges }, createUpdate);
  } catch (error) {
    if (error instanceof PossibleClaim && recheck !== undefined) return { kind: 'possible', recheck };
    throw error;
  }
  if (answer === 'changed') return { kind: 'changed' };
  if (answer.kind === 'unclaimed') return answer;

  const { version } = answer;
  const wasAsked = existing.state.question !== undefined;
  const started = toRecoverableOutcome({ ...approved, ...usage, status: 'executing' }, wasAsked);
  const copy = { action: started, summary: truncate(action.summary, 200), version };
  const written = { claim, terms, request: { ...existing, version }, recordStart: recordStartInDraft };
  return { kind: 'claimed', claim: { version, claimedMs, dueMs, copy, written } };
}
