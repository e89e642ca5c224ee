import { defineQuery, defineSignal, defineUpdate } from '@temporalio/workflow';
import type { IncomingDecision, SignalledDecision } from '../contract/approval/decision.ts';
import type { OpenRequest } from '../contract/approval/request-progress.ts';
import type { DecisionAnswer, Supersession } from '../contract/approval/request.ts';
import type { ReconcileAnswer, Reconciliation } from '../contract/dispatch/dispatch.ts';
import type { IncomingOrder, Redirection, RunOrderAnswer } from '../contract/run/order.ts';

export type { OpenRequest } from '../contract/approval/request-progress.ts';

// These types only help senders. Any Temporal client can send any payload, so the handlers treat it as `unknown`.

/** A message names its sender, or proves who they are. */
type Sender = { readonly by: string } | { readonly proof: string };
type OrderPayload = Omit<IncomingOrder, 'order' | keyof Redirection> & Sender;

/** A string is short for `{ by }`. */
export const signals = {
  /** Approves a request. Send it to the request's `workflowId`, or to its `governedRun`. */
  approve: defineSignal<[(SignalledDecision & Sender) | string]>('approve'),
  reject: defineSignal<[(SignalledDecision & Sender) | string]>('reject'),
  /** Closes a request that another one has replaced. */
  supersede: defineSignal<[Supersession]>('supersede'),
  /** Pauses a `governedRun`. */
  pause: defineSignal<[OrderPayload | string]>('pause'),
  resume: defineSignal<[OrderPayload | string]>('resume'),
  cancel: defineSignal<[OrderPayload | string]>('cancel'),
  /** Revokes all agents of the run. */
  revoke: defineSignal<[OrderPayload | string]>('revoke'),
  /** Gives an agent of the run new instructions. */
  redirect: defineSignal<[OrderPayload & Redirection]>('redirect'),
} as const;

/** Unlike a signal, an update returns its result. */
export const updates = {
  /** Approves or rejects a request. */
  decide: defineUpdate<DecisionAnswer, [IncomingDecision & Sender]>('decide'),
  /** Pauses, resumes, cancels, revokes or redirects a `governedRun`. */
  operate: defineUpdate<RunOrderAnswer, [IncomingOrder & Sender]>('operate'),
  /** Records whether an `action` with an unknown outcome happened. */
  reconcile: defineUpdate<ReconcileAnswer, [Reconciliation & Sender]>('reconcile'),
} as const;

/** Lists the requests of a `governedRun` that wait for a decision. The workflow of a request lists itself. */
export const openRequestsQuery = defineQuery<OpenRequest[]>('openRequests');
