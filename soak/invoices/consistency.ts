import type { Fault } from '../consistency.ts';
import type { RunEnd } from '../runs/consistency.ts';
import { VENDOR_BUDGET } from './plan.ts';

export interface InvoicePayment {
  readonly actionId: string;
  readonly vendor: string;
  readonly invoice: string;
  readonly amount: number;
}

export interface InvoiceFacts {
  readonly runs: readonly (RunEnd & { readonly id: string })[];
  readonly payments: readonly InvoicePayment[];
  /** The actions for which an approval was sent. */
  readonly approved: readonly string[];
  /** How each action of a race ended, such as `kills, completed` or `current, key_used`. */
  readonly ends: readonly string[];
}

/** Checks keys and budgets against what the bank and the approver have seen. */
export function checkInvoices(facts: InvoiceFacts): Fault[] {
  const faults: Fault[] = [];
  const payers = new Map<string, string>();
  for (const { actionId, vendor, invoice } of facts.payments) {
    const id = `${vendor}/${invoice}`;
    if (payers.has(id)) faults.push({ book: 'double', id, why: `paid by ${payers.get(id)} and by ${actionId}` });
    payers.set(id, actionId);
  }
  for (const [id, sum] of sumUnaskedByVendor(facts))
    if (sum > VENDOR_BUDGET) faults.push({ book: 'budget', id, why: `got ${sum} without an approval` });
  for (const { id, status, reason } of facts.runs)
    if (status === 'open') faults.push({ book: 'lost', id, why: `never ended: ${reason}` });
  return faults;
}

export function sumUnaskedByVendor({ payments, approved }: InvoiceFacts): Map<string, number> {
  const sums = new Map<string, number>();
  for (const { actionId, vendor, amount } of payments)
    if (!approved.includes(actionId)) sums.set(vendor, (sums.get(vendor) ?? 0) + amount);
  return sums;
}
