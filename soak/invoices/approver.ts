import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { createMandate } from '../../src/client.ts';
import { createDirectReader } from '../chats/approver.ts';
import type { Environment } from '../environment.ts';
import { isAttemptOver } from '../reconciler.ts';
import type { InvoicePayment } from './consistency.ts';
import { PAY_INVOICE } from './plan.ts';

/** Approves every request, and adds it to `approved`. The approver only checks the bank when warned of a gap. */
export async function decideInvoices(environment: Environment, approved: Set<string>): Promise<void> {
  const { client, calls } = environment;
  const reader = createDirectReader(environment);
  const open = (await calls.attempt('read the inbox', () => reader.inbox())) ?? [];
  for (const { requestId } of open.filter(({ kind }) => kind === PAY_INVOICE.name)) {
    const request = await calls.attempt('read a request', () => reader.request(requestId));
    if (request?.status !== 'pending') continue;
    const { vendor, invoice } = request.action.target;
    const payments = request.warningCode === 'gap' ? await listInvoicePayments(environment) : [];
    const verdict = payments.some((each) => each.vendor === vendor && each.invoice === invoice) ? 'reject' : 'approve';
    if (verdict === 'approve') approved.add(requestId);
    await calls.attempt('decide about an invoice', () =>
      createMandate(client).decide(requestId, { by: 'ana', verdict, reason: 'as planned' }),
    );
  }
}

/** Reconciles unknown outcomes with the bank. Returns false if there were none. */
export async function settleInvoices(environment: Environment): Promise<boolean> {
  const { client, calls, store } = environment;
  const listed = await calls.attempt('list the unknown', () => createDirectReader(environment).unknowns());
  const unknown = listed?.filter(({ kind }) => kind === PAY_INVOICE.name);
  for (const { draftId } of unknown ?? []) {
    const claim = await store.claims.get(draftId);
    const isOver = claim === undefined || isAttemptOver(claim);
    const isPaid = (await listInvoicePayments(environment)).some(({ actionId }) => actionId === draftId);
    if (!isPaid && !isOver) continue;
    const outcome = isPaid ? 'happened' : 'did_not_happen';
    await calls.attempt('reconcile', () => createMandate(client).reconcile(draftId, { by: 'olga', outcome }));
  }
  return unknown?.length !== 0;
}

export async function listInvoicePayments({ folder }: Environment): Promise<InvoicePayment[]> {
  const text = await readFile(path.join(folder, 'invoices.jsonl'), { encoding: 'utf8', flag: 'a+' });
  return text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as InvoicePayment);
}
