import type { PlanStep } from '../../src/contract/agent/exact-plan.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import type { JsonObject } from '../../src/contract/json.ts';

const NAMES = ['Birch Dental', 'Cedar Labs', 'Müller & Söhne', 'Northwind Traders', 'Oak Street Bakery'];

export const nameCustomer = (index: number): string => `${NAMES[index % NAMES.length]} ${index + 1}`;

function aToolStep(title: string, kind: string, payload: JsonObject, more: Partial<PlanStep>): PlanStep {
  const action = { kind, target: {}, payload };
  return { title, action, digest: digestOf(action), irreversible: false, warnings: [], ...more };
}

/** An email and an update for each customer. The email of the 77th has a copy to a stranger. */
export function listReminders(customers: number): PlanStep[] {
  return Array.from({ length: customers }, (_, index) => {
    const [item, to] = [nameCustomer(index), `billing${index + 1}@example.org`];
    const body = `Dear ${item},\n\nInvoice R-${1_000 + index} is overdue. Please pay it by Friday.`;
    const mail = { to, subject: 'Your invoice is overdue', body, ...(index === 76 && { cc: 'eve@example.net' }) };
    const update = { id: index + 1, status: 'reminded' };
    return [
      aToolStep(`Send mail: to ${to}`, 'send_mail', mail, { item, inTitle: ['to'] }),
      aToolStep(`Update customer: ${update.id}`, 'update_customer', update, { item, inTitle: ['id'] }),
    ];
  }).flat();
}

/** The 123rd payment is a hundred times too high, and the 300th has a warning. */
export function listPayments(count: number): PlanStep[] {
  return Array.from({ length: count }, (_, index) => {
    const amount = (100 + ((index * 37) % 800)) * (index === 122 ? 100 : 1);
    const iban = `DE02120300000000${String(202_051 + index)}`;
    const payload = { payee: nameCustomer(index), iban, invoice: `R-${1_000 + index}`, amount, currency: 'EUR' };
    const warnings = index === 299 ? [{ code: 'unseen_id', text: "The agent hasn't seen this IBAN." } as const] : [];
    return aToolStep(`Pay: ${payload.invoice}`, 'pay', payload, { inTitle: ['invoice'], warnings });
  });
}
