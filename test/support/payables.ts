import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { z } from 'zod';
import type { DispatchRequest } from '../../src/contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { defineKind, type ExecutionResult } from '../../src/kinds/define-kind.ts';
import { loadKind } from '../../src/kinds/load-kind.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { toInboxItem } from '../../src/policy/approval/inbox-item.ts';
import { createActionRules } from '../../src/rules/action-rules.ts';
import type { StoreLocation } from '../../src/store/open.ts';
import { openDesk } from './desk.ts';
import { withVersion } from './with-version.ts';

export const PAYABLES_RULES = `
version: 2
approvers: [lea]
deny:
  - { tool: pay_invoice, when: context.vendor.isBlocked || input.vendor == 'shady', because: the vendor is blocked }
allow:
  - { tool: pay_invoice, when: input.amount <= 500, budget: { sum: input.amount, max: 1000, per: 24h } }
ask:
  - tool: pay_invoice
    when: input.amount > 500
    approvers: [lea]
    editable: [amount, invoice]
    title: Pay {{ input.amount }} to {{ input.vendor }}
    show: { Amount: { money: input.amount, currency: EUR }, Account: context.vendor.iban }
  - { tool: pay_invoice, when: input.amount > 10000, approvers: [fay] }
`;

/** Pays whatever reaches it. Tests change its vendor, and queue failures in `results`. */
export function createPayablesBank() {
  const paid: number[] = [];
  const results: (() => ExecutionResult)[] = [];
  const vendor = { iban: 'DE02 1203', isBlocked: false };
  const kind = defineKind({
    target: z.object({ vendor: z.string().toLowerCase() }),
    payload: z.object({ invoice: z.string(), amount: z.number(), memo: z.string().optional() }),
    undo: 'no',
    summarize: (_target, { invoice }) => `Pay invoice ${invoice}`,
    context: () => ({ vendor }),
    key: (_target, { invoice }) => invoice,
    async execute({ payload }) {
      const result = results.shift()?.() ?? { happened: { transfer: 'T-77' } };
      if ('happened' in result) paid.push(payload.amount);
      return result;
    },
  });
  return { paid, results, vendor, kind };
}

/** A new invoice in a new run, by default with `approval: rules`. */
export function anInvoice(
  { vendor = 'acme', ...payload }: JsonObject,
  more: Partial<DispatchRequest> = {},
): DispatchRequest {
  const action = { kind: 'pay_invoice', target: { vendor }, payload: { invoice: randomUUID(), ...payload } };
  return {
    draftId: randomUUID(),
    run: randomUUID(),
    agent: 'clerk',
    requester: 'gus',
    approval: 'rules',
    action,
    ...more,
  };
}

/** A desk on which the rules govern `pay_invoice`, until the test ends. `kind` replaces parts of its definition. */
export async function openPayables({
  rules = PAYABLES_RULES,
  kind = {},
  location,
}: { rules?: string; kind?: object; location?: StoreLocation } = {}) {
  const desk = await openDesk({}, location);
  const bank = createPayablesBank();
  const file = join(desk.folder, 'mandate.rules.yaml');
  const writeRules = (text: string) => writeFileSync(file, withVersion(text));
  const listKinds = (kinds: string[]) =>
    desk.configure({ actionRules: createActionRules(desk.store, { kinds, file }, undefined) });
  if (rules !== '') writeRules(rules);
  listKinds(['pay_invoice']);
  desk.configure({ approvalRules: {} });
  replaceConfiguredKinds([await loadKind({ name: 'pay_invoice', module: '', definition: { ...bank.kind, ...kind } })]);
  onTestFinished(async () => {
    replaceConfiguredKinds([]);
    await desk.close();
  });

  async function readRequest({ draftId }: { draftId: string }) {
    const { state } = (await desk.store.requests.get(draftId))!;
    return state.question && toInboxItem(state, state.question);
  }

  /** Also opens the request of an action whose claim was refused. */
  async function proceed({ draftId }: { draftId: string }) {
    await desk.goOn(draftId);
    return desk.goOn(draftId);
  }

  return {
    desk,
    bank,
    writeRules,
    listKinds,
    readRequest,
    proceed,
    /** Returns once the action waits or has ended. */
    pay: async (...given: Parameters<typeof anInvoice>) => proceed(await desk.follow(anInvoice(...given))),
    approve: async (action: { draftId: string }, by: string, edits?: JsonObject) => {
      await desk.tell(action.draftId, 'approve', {
        by,
        digest: (await readRequest(action))?.digest,
        ...(edits && { edits }),
      });
      return proceed(action);
    },
  };
}
