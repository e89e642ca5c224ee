import { randomUUID } from 'node:crypto';
import os from 'node:os';
import { ApplicationFailure } from '@temporalio/common';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import { subjectOf } from '../../contract/dispatch/subject.ts';
import type { Deferral } from '../../contract/dispatch/dispatch.ts';
import type { Draft, SignedDraft } from '../../contract/dispatch/draft.ts';
import type { LimitAnswer } from '../../contract/dispatch/limits.ts';
import { createFailure } from '../../failures.ts';
import { abortAfter } from '../../lib/abort-after.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { currentAction, currentDigest, type DraftState } from '../../policy/dispatch/draft-state.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { signDraft } from '../../policy/dispatch/draft.ts';
import type { ClaimRequest } from '../../store/dispatch/claim.ts';
import type { ClaimResult } from '../../store/dispatch/claims.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import type { StandingApprovalUse } from '../../store/standing-approvals.ts';
import type { Stop } from '../../store/run/stops.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { buildDraftUpdate, buildRequestUpdate } from '../approval/request-change.ts';
import { GitError } from '../../git/git.ts';
import type { ReadyAction } from '../../kinds/table.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import {
  checkProposingRun,
  checkReplacement,
  judgeDraft,
  explainRevocation,
  type ExecutableDraft,
  type DraftRefusal,
  type DraftToJudge,
} from './judge-draft.ts';
import { lookUpHeldDraft } from './held-draft.ts';
import type { WrittenClaim } from './settle-outcome.ts';

// Limits checks that call other services, such as a registry, so that enough time is left for the effect.
const JUDGE_MS = 10_000;

// If the database takes longer, the draft is judged again, since it may have been stopped in the meantime.
const CLAIM_WITHIN_MS = 5_000;

/** A draft that this call has claimed. No other call can claim it. */
export interface ClaimedDraft extends Claimed {
  readonly draft: Draft;
  /** What was judged before the claim. It's judged again before each retry. */
  readonly approved: DraftToJudge;
  readonly action: ReadyAction;
  readonly written: WrittenClaim;
}

interface Claimed {
  /** The version of the request that contains the claim. */
  readonly version: number;
  readonly claimedMs: number;
  /** The deadline of the effect. */
  readonly dueMs: number;
}

/**
 * Judges and claims the draft of a request, or returns the next step of its workflow. If this fails, nothing has
 * started.
 */
export async function claimDraft(
  id: string,
  knownVersion: number,
  call: ActivityCall,
  deps: ExecutorDeps,
  report: (version: number) => Promise<void>,
): Promise<RequestProgress | ClaimedDraft> {
  try {
    for (;;) {
      const existing = await requireCurrentRequest(id, knownVersion, deps);
      const { draft, question } = existing.state;
      if (draft?.status !== 'approved' || existing.state.workflowId !== call.workflowId)
        return getNextRequestStep(existing, call);
      const signed = await createSignedDraft(draft, existing.state, deps);
      const found = await lookUpHeldDraft(draft, signed, call, deps);
      if (found !== undefined) return found;
      const proposer = await deps.store.agents.findProposingAgent(id);
      const approved: DraftToJudge = {
        ...signed,
        declared: draft.request.declared,
        asked: question?.approval.terms ?? 'none',
        mandate: draft.mandate,
        proposer: proposer?.spec,
      };
      const judged = await judgeDraft(approved, deps, abortAfter(JUDGE_MS));
      if (!judged.ok) return await recordRefusal(existing, judged.refusal, call, deps);
      const replaced = draft.request.stage === undefined ? undefined : await checkReplacement(id, deps);
      if (replaced !== undefined) return await recordRefusal(existing, replaced, call, deps);
      // Reported first, because a claim is never removed, and cannot be used without the Temporal server.
      await report(existing.version);
      const runEnded = await checkProposingRun(approved, deps);
      if (runEnded !== undefined) return await recordRefusal(existing, runEnded, call, deps);
      const claimed = await tryClaim(existing, signed, judged, draft, call, deps);
      if (claimed !== 'changed') {
        return 'next' in claimed ? claimed : { ...claimed, draft: signed.draft, approved, action: judged.action };
      }
    }
  } catch (error) {
    if (error instanceof ApplicationFailure) throw error;
    // Other errors may quote credentials.
    const cause = error instanceof GitError ? error.message : 'Check the executor log.';
    throw createFailure(
      'NothingStarted',
      `Action ${id} did not start, because the executor could not check it or record its start. ${cause}`,
      error,
    );
  }
}

/**
 * Returns the request, at least in the version that its workflow has seen.
 *
 * @throws RequestLost if it is older or missing, because the database was restored from a backup.
 */
export async function requireCurrentRequest(
  id: string,
  knownVersion: number,
  { store }: Pick<ExecutorDeps, 'store'>,
): Promise<StoredRequest> {
  const existing = await store.requests.get(id);
  if (existing !== undefined && existing.version >= knownVersion) return existing;
  throw createFailure(
    'RequestLost',
    `The database was restored from a backup without the latest state of request ${id}. Check whether its action happened before you propose it again.`,
  );
}

/** Returns the next step of the workflow without changing the request. */
export function getNextRequestStep({ version, state }: StoredRequest, { nowMs }: ActivityCall): RequestProgress {
  return buildRequestUpdate(state, undefined, nowMs).createCallerAnswer(version);
}

/** Signs the draft as people approved it. A witness later verifies the signature. */
async function createSignedDraft(
  state: DraftState,
  { requestId, createdAtMs }: RequestState,
  deps: ExecutorDeps,
): Promise<SignedDraft> {
  const { agent, run } = state.request;
  const { current, byId } = await deps.keys();
  const draft: Draft = {
    id: requestId,
    ...currentAction(state),
    ...(state.adjustments && { adjustments: state.adjustments }),
    agent,
    run,
    createdAt: new Date(createdAtMs).toISOString(),
    expiresAt: new Date(state.expiresAtMs).toISOString(),
    digest: currentDigest(state),
    keyId: current,
  };
  return { draft, signature: signDraft(draft, Buffer.from(byId[current] ?? '', 'hex')) };
}

/** Records a refusal, unless the request has changed since it was judged. */
function recordRefusal(
  judgedRequest: StoredRequest,
  refusal: DraftRefusal,
  call: ActivityCall,
  { store }: ExecutorDeps,
): Promise<RequestProgress> {
  const { nowMs } = call;
  return store.requests.updateRequest<RequestProgress>(
    { id: judgedRequest.state.requestId, call: call.call, nowMs },
    (current) =>
      current?.version === judgedRequest.version
        ? buildDraftUpdate(current.state, nowMs, (draft) => applyRefusal(draft, refusal))
        : buildRequestUpdate((current ?? judgedRequest).state, undefined, nowMs),
  );
}

/** Ends a refused draft, or reopens its request. */
function applyRefusal(draft: DraftLifecycle, { result, error, errorCause = { code: 'other' } }: DraftRefusal): void {
  switch (result) {
    case 'verify_failed':
      return draft.endWithoutExecution('verify_failed', { error, errorCause }, { result });
    case 'refused_non_delegable':
      return draft.endWithoutExecution('terminal_unrecoverable', { error, errorCause }, { result });
    case 'expired':
      return draft.expireDraft();
    case 'revoked':
    case 'run_ended':
    case 'replaced':
      return draft.endWithoutExecution('cancelled', { error, errorCause });
    case 'rejected':
      return draft.endWithoutExecution('rejected', { error, errorCause });
    case 'not_covered':
      return draft.reopenUncoveredDraft(error);
  }
}

async function tryClaim(
  existing: StoredRequest,
  signed: SignedDraft,
  { action, attestations }: ExecutableDraft,
  { request, mandate, approvedBy = '', expiresAtMs }: DraftState,
  { call }: ActivityCall,
  { store, limits }: ExecutorDeps,
): Promise<RequestProgress | (Claimed & Pick<ClaimedDraft, 'written'>) | 'changed'> {
  const { draft } = signed;
  const { id, kind, run, agent, digest, keyId } = draft;
  const claimedMs = Date.now();
  const dueMs = claimedMs + request.timeoutSeconds * 1_000;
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
  const terms = { ...limits, attestations: attestations.map((each) => each.id), mandate };
  const recordStartInDraft = (changing: DraftLifecycle, use: StandingApprovalUse | undefined): void =>
    changing.recordExecutionStart({ digest, keyId, approvedBy }, attestations, use, claimedMs);
  const claimed = await store.requests.claimRequestEffect<RequestProgress | Claimed>(
    {
      id,
      // Distinguishes the attempts of one call, so that only one of them owns the claim.
      call: `${call}/${randomUUID()}`,
      nowMs: claimedMs,
      version: existing.version,
      byMs: Math.min(claimedMs + CLAIM_WITHIN_MS, expiresAtMs),
    },
    claim,
    terms,
    (state, result) => {
      const changed = buildDraftUpdate(state, claimedMs, (changing) => {
        changing.addLimitAlertNotifications('alerts' in result ? result.alerts : []);
        if (result.claimed) recordStartInDraft(changing, result.use);
        else applyClaimRefusal(changing, result, draft, claimedMs);
      });
      return result.claimed
        ? { ...changed, createCallerAnswer: (its) => ({ version: its, claimedMs, dueMs }) }
        : changed;
    },
  );
  if (claimed === 'changed' || 'next' in claimed) return claimed;
  return {
    ...claimed,
    written: { claim, terms, request: { ...existing, version: claimed.version }, recordStart: recordStartInDraft },
  };
}

/** Records why the claim was refused. Nothing was used up. */
export function applyClaimRefusal(
  changing: DraftLifecycle,
  result: Extract<ClaimResult, { claimed: false }>,
  draft: Draft,
  nowMs: number,
): void {
  switch (result.why) {
    case 'stopped':
      return result.stop.kind === 'revoked'
        ? changing.endWithoutExecution('cancelled', toActionError('other', explainRevocation(draft)))
        : changing.deferExecution({ result: 'frozen', error: explainStoppedEffects(result.stop, draft) }, nowMs);
    case 'unconfirmed':
      return changing.awaitConfirmation(result.restoredFrom, nowMs);
    case 'limited':
      return changing.deferExecution(createDeferral(result.answer, draft.kind), nowMs);
    case 'attestation_used': {
      const error = `Another action with the same content has already used the attestation for action ${draft.id}. Ask a founder for a new attestation ("mandate attest"), then propose the action again.`;
      return changing.endWithoutExecution('terminal_unrecoverable', toActionError('other', error), {
        result: 'refused_non_delegable',
      });
    }
    case 'not_covered':
      return changing.reopenUncoveredDraft(
        result.reason ?? `standing approval ${changing.draft.mandate ?? ''} was used up or withdrawn, or has expired`,
      );
  }
}

function explainStoppedEffects(stop: Exclude<Stop, { kind: 'revoked' }>, draft: Draft): string {
  const { run } = draft;
  if (stop.kind === 'overdue') {
    return `Run ${run} is waiting for request ${stop.requestId}, which is overdue. Decide with: mandate approve ${stop.requestId}`;
  }
  if (stop.kind === 'finding') {
    return `Run ${run} is paused until approvers review a problem that agent ${stop.by} reported. See: mandate inbox`;
  }
  return `${describePause(stop, draft)} at ${stop.since}: ${stop.reason}. Resume with: ${stop.resume}`;
}

/** Says who paused what, such as `olga paused agent packer`. */
export function describePause(
  { what, by }: Extract<Stop, { kind: 'paused' }>,
  { run, agent, kind, target }: Draft,
): string {
  const done = {
    everything: 'stopped everything',
    executor: 'stopped the executors',
    run: `paused run ${run}`,
    agent: `paused agent ${agent}`,
    tool: `paused ${subjectOf({ kind, target })}`,
  }[what];
  return `${by} ${done}`;
}

function createDeferral(answer: Exclude<LimitAnswer, { kind: 'granted' }>, kind: string): Deferral {
  const errors = {
    debounced: `Actions of the kind ${kind} wait because of a cooldown, the hourly cap, or a delay that the server requested. Show the waiting time with: mandate limits`,
    circuit_open: `The circuit breaker of ${kind} is open after ${'consecutiveFailures' in answer ? answer.consecutiveFailures : 0} failures in a row. See: mandate limits`,
    deferred_thermal: 'All actions are on hold, because there were too many in a short time. See: mandate limits',
  };
  const { kind: result, ...details } = answer;
  return { ...details, result, error: errors[result] };
}
