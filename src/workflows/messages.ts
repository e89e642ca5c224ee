import { defineQuery, defineSignal, defineUpdate } from '@temporalio/workflow';
import type { IncomingDecision, SignalledDecision } from '../contract/approval/decision.ts';
import type { OpenRequest, RequestMessage } from '../contract/approval/request-progress.ts';
import type { DecisionAnswer, Supersession } from '../contract/approval/request.ts';
import type { ReconcileAnswer, Reconciliation } from '../contract/dispatch/dispatch.ts';
import type { IncomingOrder, Redirection, RunOrderAnswer } from '../contract/run/order.ts';

export type { OpenRequest } from '../contract/approval/request-progress.ts';

// Any Temporal client can send any payload, so arguments are `unknown` and handlers validate them. Senders use
// `signals` and `updates` below.

/**
 * Approves a request. Sent to the `workflowId` of the request, or to its `governedRun`. The payload is
 * `{by, requestId?, reason?, digest?, decisionId?, group?, edits?, despite?, proof?}`, or the id of the approver.
 */
export const approveSignal = defineSignal<[unknown]>('approve');
/** Rejects a request, with the same payload. */
export const rejectSignal = defineSignal<[unknown]>('reject');
/** Approves or rejects a request and returns the result. Takes the same fields and `verdict`. */
export const decideUpdate = defineUpdate<DecisionAnswer, [unknown]>('decide');
/** Lists the requests of a `governedRun` that wait for a decision. The workflow of a request lists itself. */
export const openRequestsQuery = defineQuery<OpenRequest[]>('openRequests');
/** Replaces a request by another one: `{by, requestId}`. */
export const supersedeSignal = defineSignal<[unknown]>('supersede');

/** Pauses a `governedRun`. The payload is `{by, reason?, orderId?, proof?}`, or the id of the operator. */
export const pauseSignal = defineSignal<[unknown]>('pause');
export const resumeSignal = defineSignal<[unknown]>('resume');
export const cancelSignal = defineSignal<[unknown]>('cancel');
/** Revokes all agents of the run. */
export const revokeSignal = defineSignal<[unknown]>('revoke');
/** Redirects an agent of the run. Takes the same fields and `objective?`, `adjustments?`, `scope?` and `stage?`. */
export const redirectSignal = defineSignal<[unknown]>('redirect');
/** Gives one of these five orders and returns the result. Takes the same fields and `order`. */
export const operateUpdate = defineUpdate<RunOrderAnswer, [unknown]>('operate');
/** Makes a `governedRun` check whether it can continue, for example after a global stop. */
export const goOnSignal = defineSignal('goOn');
/**
 * Tells a `governedRun` which request it waits for: `{requestId, text?}`. Without a text, it no longer waits for it.
 */
export const waitingSignal = defineSignal<[unknown]>('waiting');

/** Tells whether a run holds decisions that it has not passed on, or a request rejections that it has not judged. */
export const holdsDecisionsQuery = defineQuery<boolean>('holdsDecisions');
/** Lists the next messages that a request will judge, so that the other requests of its run can wait for an objection. */
export const heldMessagesQuery = defineQuery<readonly RequestMessage[]>('heldMessages');

/** Reconciles an `action`: `{by, outcome: 'happened' | 'did_not_happen', url?, reason?, workerDied?}`. */
export const reconcileUpdate = defineUpdate<ReconcileAnswer, [unknown]>('reconcile');

/** A message names its sender, or proves who they are. */
type Sender = { readonly by: string } | { readonly proof: string };
type OrderPayload = Omit<IncomingOrder, 'order' | keyof Redirection> & Sender;

/** The signals with typed payloads. A string is short for `{ by }`. */
export const signals = {
  approve: defineSignal<[(SignalledDecision & Sender) | string]>(approveSignal.name),
  reject: defineSignal<[(SignalledDecision & Sender) | string]>(rejectSignal.name),
  supersede: defineSignal<[Supersession]>(supersedeSignal.name),
  pause: defineSignal<[OrderPayload | string]>(pauseSignal.name),
  resume: defineSignal<[OrderPayload | string]>(resumeSignal.name),
  cancel: defineSignal<[OrderPayload | string]>(cancelSignal.name),
  revoke: defineSignal<[OrderPayload | string]>(revokeSignal.name),
  redirect: defineSignal<[OrderPayload & Redirection]>(redirectSignal.name),
} as const;

/** The updates with typed payloads. */
export const updates = {
  decide: defineUpdate<DecisionAnswer, [IncomingDecision & Sender]>(decideUpdate.name),
  operate: defineUpdate<RunOrderAnswer, [IncomingOrder & Sender]>(operateUpdate.name),
  reconcile: defineUpdate<ReconcileAnswer, [Reconciliation & Sender]>(reconcileUpdate.name),
} as const;
