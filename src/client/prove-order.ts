import { createProof } from '../activities/approval/decision-proof.ts';
import { newId } from '../lib/new-id.ts';
import type { Reconciliation } from '../contract/dispatch/dispatch.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { provenFields, type Order, type OrderName } from '../contract/orders.ts';
import { provenRunOrder, type IncomingOrder } from '../contract/run/order.ts';
import { parsePersonalToken, TOKEN_FORM, type Proven } from '../policy/approval/token.ts';
import { MandateError } from './error.ts';
import { omitNullFields } from '../values/omit-null-fields.ts';

/**
 * Adds a proof that the owner of a personal token gives this order. The proof is valid for this run, once, for 24
 * hours. Works offline. Throws `InvalidInput` for a malformed token.
 */
export function proveOrder(token: string, runId: string, unsignedOrder: Omit<IncomingOrder, 'proof'>): IncomingOrder {
  const order = { ...omitNullFields(unsignedOrder), orderId: unsignedOrder.orderId ?? newId() };
  return { ...order, proof: signProof(token, provenRunOrder(runId, order)) };
}

/** Adds a proof to the outcome that a person reports for a draft; see {@link proveOrder}. */
export function proveSettlement(
  token: string,
  draftId: string,
  unsignedOutcome: Omit<Reconciliation, 'proof'>,
): Reconciliation {
  const settlement = omitNullFields(unsignedOutcome);
  const { outcome, url, reason, workerDied } = settlement;
  const proven = { draftId, outcome, ...omitUndefined({ url, reason, workerDied }) };
  return { ...settlement, proof: signProof(token, proven) };
}

type Unsigned<Name extends OrderName> = Omit<Order<Name>, 'proof' | 'by'>;

interface Signed {
  readonly orderId: string;
  readonly proof: string;
}

/** Replaces the author of an order by a proof; see {@link proveOrder}. */
export function signOrder<Name extends OrderName>(token: string, name: Name, given: Order<Name>): Order<Name> & Signed {
  const { by: _by, orderId = newId(), ...fields } = omitNullFields(given);
  const order = { ...omitUndefined(fields), orderId };
  return { ...order, proof: signProof(token, provenFields(name, order)) } as Order<Name> & Signed;
}

/** Adds a proof to an order about an agent; see {@link proveOrder}. */
export function proveAgentOrder(token: string, order: Unsigned<'orderAgent'>): Order<'orderAgent'> {
  return signOrder(token, 'orderAgent', order);
}

/** Adds a proof to a global order; see {@link proveOrder}. */
export function proveStandstill(token: string, order: Unsigned<'orderAll'>): Order<'orderAll'> {
  return signOrder(token, 'orderAll', order);
}

/** Adds a proof to the permission to propose an action again; see {@link proveOrder}. */
export function proveAskAgain(
  token: string,
  requestId: string,
  order: Omit<Unsigned<'askAgain'>, 'requestId'> = {},
): Omit<Order<'askAgain'>, 'requestId'> & Signed {
  const { requestId: _requestId, ...signed } = signOrder(token, 'askAgain', { ...order, requestId });
  return signed;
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
