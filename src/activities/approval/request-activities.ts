import type { NoEffectReport, PossibleEffect } from '../../activity-kinds/rule-out-effect.ts';
import type { RequestProgress, JudgedMessages, JudgeInput } from '../../contract/approval/request-progress.ts';
import { Reconciliation, type ReconcileAnswer } from '../../contract/dispatch/dispatch.ts';
import { requestIdOf } from '../../contract/ids.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import type { PackedPart } from '../../contract/parts.ts';
import { packPart } from '../../lib/pack-parts.ts';
import { isLongPlan, toPlanCopy } from '../../policy/plan/long-plan.ts';
import { fillRequest } from './long-plan-request.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { createFailure } from '../../failures.ts';
import { currentAction, currentDigest, draftIdentity, isFinalStatus } from '../../policy/dispatch/draft-state.ts';
import { createRefusedOrderFact } from '../run/refused-order.ts';
import { verifyOperator } from '../run/verify-order.ts';
import { findRunningAttempt } from '../dispatch/overdue-attempt.ts';
import { recordOutcome } from '../dispatch/settle-outcome.ts';
import type { ExecutionResult } from '../../kinds/define-kind.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import { requireCallFromWorkflow, type ActivityCall } from './activity-call.ts';
import { endDuplicateRequests } from './earlier-rejections.ts';
import { judgeMessages } from './judge-messages.ts';
import { buildRequestUpdate } from './request-change.ts';
import { openActionRequest, openApprovalRequest, openCallRequest, type Opening } from './open-request.ts';
import type { RequestDeps } from './request-deps.ts';
import { confirmHeldDraft } from '../dispatch/held-draft.ts';
import { showOnRun } from './show-on-run.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';
import { explainExtraArguments } from '../../contract/message-arguments.ts';
import { NO_REASON } from '../../policy/pause.ts';
import { adviseOnSettled } from '../../policy/dispatch/settled-advice.ts';
import { digestReceipt, isCorrectable } from '../../policy/dispatch/correction.ts';
import { isRunOwner } from '../../store/read-visibility.ts';

export interface OpenInput {
  readonly kind: 'approval' | 'action';
  readonly given: unknown;
  /** The first execution of the request's workflow. */
  readonly execution: string;
}

export interface RequestActivities {
  open(input: OpenInput): Promise<RequestProgress>;
  judge(input: JudgeInput): Promise<JudgedMessages>;
  /** Settles an unknown outcome as a person reports it. */
  settle(input: { readonly payload: unknown }): Promise<RequestProgress & { readonly answer: ReconcileAnswer }>;
  /** Returns a part of the copy of a long plan, or null if the database has lost it. */
  copyPlan(input: { readonly index: number }): Promise<PackedPart | null>;
}

export function createRequestActivities(deps: RequestDeps): RequestActivities {
  return {
    async open(input) {
      const activityCall = requireCallFromWorkflow();
      const requestId = requestIdOf(activityCall.workflowId);
      const existing = await deps.store.requests.get(requestId);
      const call = { ...activityCall, execution: input.execution, isNew: existing === undefined };
      const progress = await openRequest(input, existing, call, deps);
      const runWorkflowId = await deps.store.requests.findRunWorkflowId(requestId);
      const findRun = (): Promise<string | undefined> => Promise.resolve(runWorkflowId);
      const mayBeShown = existing?.execution === call.execution;
      return showOnRun({ ...progress, ...omitUndefined({ runWorkflowId }) }, { requestId, mayBeShown, findRun });
    },

    async judge(input) {
      const call = requireCallFromWorkflow();
      const requestId = requestIdOf(call.workflowId);
      const judged = await judgeMessages(input, call, requestId, deps);
      if (judged.next.do === 'end' && judged.next.result.status === 'rejected') {
        await endDuplicateRequests(requestId, deps.store);
      }
      const findRun = (): Promise<string | undefined> => deps.store.requests.findRunWorkflowId(requestId);
      return showOnRun(judged, { requestId, mayBeShown: input.shownOn !== undefined, findRun });
    },

    async copyPlan({ index }) {
      const stored = await deps.store.requests.get(requestIdOf(requireCallFromWorkflow().workflowId));
      const approval = stored?.state.question?.approval;
      if (approval === undefined || !isLongPlan(approval.terms.action)) return null;
      return packPart(toPlanCopy(approval.terms.action, approval.action), index);
    },

    async settle({ payload }) {
      const call = requireCallFromWorkflow();
      const requestId = requestIdOf(call.workflowId);
      const settled = await reconcileAction(payload, requestId, call, deps);
      const findRun = (): Promise<string | undefined> => deps.store.requests.findRunWorkflowId(requestId);
      // Even a refused answer can be the first to tell the workflow that its request has closed.
      return settled.waiting === undefined ? showOnRun(settled, { requestId, mayBeShown: true, findRun }) : settled;
    },
  };
}

async function openRequest(
  { kind, given }: OpenInput,
  existing: StoredRequest | undefined,
  call: Opening,
  deps: RequestDeps,
): Promise<RequestProgress> {
  // A continued workflow does not check the request again, since people already decide about it.
  if (existing?.execution === call.execution)
    return buildRequestUpdate(existing.state, undefined, call.nowMs).createCallerAnswer(existing.version);
  if (existing?.state.draft?.call !== undefined && existing.state.workflowId === call.workflowId)
    return openCallRequest(existing, call, deps);
  if (kind === 'action') return openActionRequest(given, call, deps);
  return openApprovalRequest(await fillRequest(given, requestIdOf(call.workflowId), deps.store), call, deps);
}

async function reconcileAction(
  payload: unknown,
  id: string,
  call: ActivityCall,
  deps: RequestDeps,
): Promise<RequestProgress & { readonly answer: ReconcileAnswer }> {
  const existing = await deps.store.requests.get(id);
  if (existing?.state.draft === undefined)
    throw createFailure(
      'RequestLost',
      `The outcome was not recorded, because request ${id} is not in the database. If a backup was restored, list the missing results with: mandate restored`,
    );
  const { version, state } = existing;
  const { status, restoredFrom, errorCause } = existing.state.draft;
  // The quote lacks Mandate's doubts about the outcome, which an answer ends.
  const attemptError = existing.state.draft.attemptError && (errorCause?.quote ?? existing.state.draft.attemptError);
  let nextStep = buildRequestUpdate(state, undefined, call.nowMs).createCallerAnswer(version);
  const given = omitNullFields(payload);
  const parsed = Reconciliation.safeParse(given);
  if (!parsed.success) {
    const message = explainExtraArguments(given) ?? summarizeIssues(parsed.error, given);
    return { ...nextStep, answer: { outcome: 'Invalid', status, message } };
  }
  const { outcome, url, reason, workerDied } = parsed.data;
  const proven = { draftId: id, outcome, ...omitUndefined({ url, reason, workerDied }) };
  const times = { createdAtMs: state.createdAtMs, arrivedAtMs: call.nowMs };
  const name = draftIdentity(existing.state.draft);
  const verified = await verifyOperator(parsed.data, proven, times, deps, async (person) =>
    (await isRunOwner(person, name.run, deps.store)) ? 'decide' : 'operate',
  );
  const digest = currentDigest(existing.state.draft);
  const action = currentAction(existing.state.draft);
  const receiptDigest = isCorrectable(existing.state.draft) ? digestReceipt(existing.state.draft) : undefined;
  const answer = await deps.store.proofs.answerOnce<ReconcileAnswer>(verified.genuine, id, async () => {
    // If this call is repeated after it settled the outcome, it continues and gets its first answer.
    const isHeld = restoredFrom !== undefined && status === 'approved';
    if (status !== 'needs_reconciliation' && !isHeld && existing.lastCall !== call.call) {
      const message = `Action ${id} has no unknown outcome: its status is ${status}. ${adviseOnSettled(id, receiptDigest)}`;
      return { outcome: isFinalStatus(status) ? 'AlreadySettled' : 'NotUnknown', status, message };
    }
    if (!verified.ok) {
      const refused = verified.outcome === 'NotAnOperator' ? verified.outcome : 'Invalid';
      const order = { id: call.call, order: `reconcile ${id}`, outcome: refused, message: verified.message };
      await deps.store.ledger.append([createRefusedOrderFact({ ...order, by: verified.by, run: name.run })]);
      return { outcome: refused, status, message: verified.message };
    }
    const { by } = verified;
    const report = { ...action, id, digest, by, workerDied: workerDied === true };
    const objection = outcome === 'did_not_happen' ? await findPossibleEffect(report, deps) : undefined;
    if (objection !== undefined) return { outcome: 'NotUnknown', status, ...objection };
    if (status === 'approved' && outcome === 'did_not_happen') {
      nextStep = await confirmHeldDraft(existing, { by, reason }, call, deps);
      return { outcome: 'accepted', status };
    }
    const finding = `${by} found that ${workerDied ? 'the worker had died and ' : ''}the action did not happen`;
    const acted: ExecutionResult =
      outcome === 'happened'
        ? { happened: { settledBy: by, ...omitUndefined({ url, reason }) } }
        : { failed: reason === undefined || reason === NO_REASON ? finding : `${finding}: ${reason}` };
    const settled = await recordOutcome(name, acted, { kind: 'person', id: by, attemptError }, call.call, deps);
    nextStep = settled.nextStep;
    const now = (await deps.store.requests.get(id))?.state.draft?.status ?? status;
    if (settled.first) return { outcome: 'accepted', status: now };
    const message = `The outcome of action ${id} was already recorded: ${now}.`;
    return { outcome: 'AlreadySettled', status: now, message };
  });
  return { ...nextStep, answer };
}

async function findPossibleEffect(
  report: NoEffectReport,
  { store, ruleOutEffect }: RequestDeps,
): Promise<PossibleEffect | undefined> {
  const running = report.workerDied ? undefined : await findRunningAttempt(report, store);
  return running ?? ruleOutEffect?.(report);
}
