import { z } from 'zod';
import { awaitsOutdatedPlan } from '../../agent-runtime/clarified-plans.ts';
import { parseDecision, type IncomingDecision } from '../../contract/approval/decision.ts';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import type { AuthorVerification } from '../../contract/approval/proof.ts';
import { Supersession } from '../../contract/approval/request.ts';
import { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { PLAN_REDIRECTED } from '../../policy/agent/answer.ts';
import { toSentSignal } from '../../policy/approval/objecting-signal.ts';
import { isRequester } from '../../policy/approval/quorum.ts';
import { explainUnknownSignal } from '../../policy/approval/refused-signal.ts';
import { isEnded } from '../../policy/approval/state.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import type { ActivityCall } from './activity-call.ts';
import { didRejectActionOf } from './earlier-rejections.ts';
import { findObjectors } from './find-objectors.ts';
import type { RequestDeps } from './request-deps.ts';
import { listEarlierRequesters } from '../run/earlier-requesters.ts';
import { listAuthors } from './requester.ts';
import { findAskingAgent } from './sent-back-actions.ts';
import { verifyOneDecision } from './verify-decision.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';

const LostAttempt = z.object({ error: z.string(), errorCause: ErrorCause });

/** A message with everything that judging it needs, so that the transaction makes no further calls. */
export type PreparedMessage =
  | {
      readonly kind: 'decision';
      readonly wire: IncomingDecision;
      readonly verified: AuthorVerification;
      readonly atMs: number;
      /** The sender of a signal gets no answer. */
      readonly isSignal: boolean;
      /** The signer of a proof that was sent under the wrong verdict. */
      readonly objectors: readonly string[];
    }
  | {
      readonly kind: 'unread';
      readonly message: string;
      readonly name?: string;
      /** The people for whom the signal may be an objection. */
      readonly objectors: readonly string[];
    }
  | { readonly kind: 'supersede'; readonly by: Supersession; readonly atMs: number }
  /**
   * The same action was rejected in another request of the run. Nothing to do here, since rejections are checked before
   * messages.
   */
  | { readonly kind: 'rejected alike' }
  /** The caller of a tool has changed the request, which the workflow reads again. */
  | { readonly kind: 'changed' }
  /** Temporal's cancellation has no reason, so `why` is only set if the database shows one. */
  | { readonly kind: 'cancel'; readonly atMs: number; readonly why?: string }
  | { readonly kind: 'lost'; readonly error: string; readonly errorCause?: ErrorCause | undefined };

export async function prepareMessage(
  message: RequestMessage,
  existing: StoredRequest | undefined,
  call: ActivityCall,
  deps: RequestDeps,
): Promise<PreparedMessage> {
  const { kind, payload } = message;
  const atMs = Math.min(message.atMs, call.nowMs);
  const requestId = existing?.state.requestId ?? call.workflowId;
  const { subject, approval } = existing?.state.question ?? {};
  const receipt = { arrivedAtMs: atMs, requestIds: [requestId], run: subject?.run, terms: approval?.terms };
  const refuse = async (problem: string, name?: string): Promise<PreparedMessage> => {
    // The sender of an update reads the refusal in its answer.
    const objectors = kind === 'decide' ? [] : await findObjectors(toSentSignal(message), receipt, deps);
    return { kind: 'unread', message: problem, ...omitUndefined({ name }), objectors };
  };
  switch (kind) {
    case 'unknown':
      return refuse(explainUnknownSignal(toSentSignal(message).name, ['approve', 'reject', 'supersede']));
    case 'cancel': {
      const asker =
        existing && existing.state.draft === undefined && (await findAskingAgent(existing.state, deps.store));
      const isOutdated = asker && (await awaitsOutdatedPlan(asker, deps.store));
      return { kind, atMs, ...(isOutdated && { why: PLAN_REDIRECTED }) };
    }
    case 'changed':
      return { kind };
    case 'lost':
      // It's only the error if there's no code for it.
      return { kind, ...(LostAttempt.safeParse(payload).data ?? { error: String(payload) }) };
    case 'supersede': {
      const read = Supersession.safeParse(omitNullFields(payload));
      if (!read.success) return refuse('The signal "supersede" needs one object with the fields "by" and "requestId".');
      const other = await deps.store.requests.get(read.data.requestId);
      const isAlike = other !== undefined && existing !== undefined && didRejectActionOf(other.state, existing.state);
      return isAlike ? { kind: 'rejected alike' } : { kind, by: read.data, atMs };
    }
    case 'approve':
    case 'reject':
    case 'decide': {
      const read = parseDecision(payload, kind === 'decide' ? undefined : kind);
      if (!read.ok) return refuse(read.message, kind);
      if ((read.requestId ?? requestId) !== requestId)
        return refuse(explainOtherRequest(read.requestId, requestId), kind);
      const createdAt = new Date(existing?.state.createdAtMs ?? atMs).toISOString();
      const arrivedAt = new Date(atMs).toISOString();
      const verified = await verifyOneDecision({ requestId, createdAt, arrivedAt, decision: read.wire }, deps);
      const permitted = await refuseNewAuthor(verified, existing, deps);
      const isSignal = kind !== 'decide';
      // A proof that doesn't match may have been made for the other verdict.
      const isMismatch = isSignal && !verified.ok && verified.genuine === undefined && read.wire.proof !== undefined;
      const objectors = isMismatch ? await findObjectors(toSentSignal(message), receipt, deps) : [];
      return { kind: 'decision', wire: read.wire, verified: permitted, atMs, isSignal, objectors };
    }
  }
}

function explainOtherRequest(named: string | undefined, requestId: string): string {
  return `The signal names request ${JSON.stringify(named)}, but was sent to request ${requestId}. Send it to the named request, or to its run.`;
}

/** Refuses an approver who turned out to be an author after the request was made, for example by a new link. */
async function refuseNewAuthor(
  verified: AuthorVerification,
  existing: StoredRequest | undefined,
  { store }: RequestDeps,
): Promise<AuthorVerification> {
  const { approval, subject } = existing?.state.question ?? {};
  if (!verified.ok || approval === undefined || isEnded(approval)) return verified;
  const { terms } = approval;
  if (terms.rule.requesterMayDecide || isRequester(terms, verified.by)) return verified;
  const origin = subject?.run === undefined ? undefined : await store.githubRuns.get(subject.run);
  const earlier = await listEarlierRequesters({ run: subject?.run, action: terms.action }, store);
  const authors = await listAuthors(terms.requester, earlier, origin, store);
  if (!isRequester({ ...terms, authors }, verified.by)) return verified;
  const why = earlier.includes(verified.by)
    ? 'requested a run that this one continues'
    : 'made the request with their GitHub login';
  const message = `${JSON.stringify(verified.by)} ${why}, so another approver must decide`;
  return { ok: false, outcome: 'SelfApproval', message, ...omitUndefined({ genuine: verified.genuine }) };
}
