import { createProof } from '../activities/approval/decision-proof.ts';
import { newId } from '../lib/new-id.ts';
import type { Reconciliation } from '../contract/dispatch/dispatch.ts';
import { omitUndefined } from '../contract/omit-undefined.ts';
import { pickRedirectionFields } from '../contract/run/order.ts';
import type { IncomingOrder } from '../contract/run/order.ts';
import { parsePersonalToken, TOKEN_FORM } from '../policy/approval/token.ts';
import type { Proven } from '../policy/approval/token.ts';
import { MandateError } from './error.ts';
import type { AgentOrderRequest, AskAgainRequest, StandstillRequest } from './orders.ts';

/**
 * Adds a proof that the owner of a personal token gives this order. The proof is valid for this run, once, for 24
 * hours. Works offline. Throws `InvalidInput` for a malformed token.
 */
export function proveOrder(token: string, runId: string, unsignedOrder: Omit<IncomingOrder, 'proof'>): IncomingOrder {
  const { order, reason, orderId = newId() } = unsignedOrder;
  const proven = { run: runId, orderId, order, ...omitUndefined({ reason }), ...pickRedirectionFields(unsignedOrder) };
  return { ...unsignedOrder, orderId, proof: signProof(token, proven) };
}

/** Adds a proof to the outcome that a person reports for a draft; see {@link proveOrder}. */
export function proveSettlement(
  token: string,
  draftId: string,
  unsignedOutcome: Omit<Reconciliation, 'proof'>,
): Reconciliation {
  const { outcome, url, reason } = unsignedOutcome;
  return { ...unsignedOutcome, proof: signProof(token, { draftId, outcome, ...omitUndefined({ url, reason }) }) };
}

/** Adds a proof to an order about an agent; see {@link proveOrder}. */
export function proveAgentOrder(
  token: string,
  unsignedOrder: Omit<AgentOrderRequest, 'proof' | 'by'>,
): AgentOrderRequest {
  const { agent, order, reason, orderId = newId() } = unsignedOrder;
  return { agent, order, reason, orderId, proof: signProof(token, { agent, order, reason, orderId }) };
}

/** Adds a proof to a global order; see {@link proveOrder}. */
export function proveStandstill(
  token: string,
  unsignedOrder: Omit<StandstillRequest, 'proof' | 'by'>,
): StandstillRequest {
  const { order, reason, orderId = newId() } = unsignedOrder;
  return { order, reason, orderId, proof: signProof(token, { everything: true, order, reason, orderId }) };
}

/** Adds a proof to the permission to propose an action again; see {@link proveOrder}. */
export function proveAskAgain(
  token: string,
  requestId: string,
  unsignedOrder: Omit<AskAgainRequest, 'proof' | 'by'> = {},
): AskAgainRequest & { readonly orderId: string; readonly proof: string } {
  const { reason, orderId = newId() } = unsignedOrder;
  const proven = { order: 'ask again', requestId, orderId, ...omitUndefined({ reason }) } as const;
  return { ...unsignedOrder, orderId, proof: signProof(token, proven) };
}

/** Returns a proof for requests to the API, valid for 15 minutes. Throws `InvalidInput` for a malformed token. */
export function createApiAccessProof(token: string): string {
  return signProof(token, { to: 'api' });
}

/** Signs content with a personal token. Throws `InvalidInput` for a malformed token. */
export function signProof(token: string, proven: Proven): string {
  const owned = parsePersonalToken(token);
  if (owned === undefined) throw new MandateError('InvalidInput', `The token ${TOKEN_FORM}.`);
  return createProof(owned, proven, Date.now());
}
