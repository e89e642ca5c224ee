import { expect, it } from 'vitest';
import { z } from 'zod';
import { provideFacts } from '../../../src/activities/dispatch/look-up-facts.ts';
import type { RequestRow } from '../../../src/contract/request-table.ts';
import { writePath } from '../../../src/contract/value-path.ts';
import type { Json } from '../../../src/contract/json.ts';
import type { RequestState } from '../../../src/policy/approval/request-state.ts';
import { compareReport } from '../../../src/server/record/compare-report.ts';
import { streamRequestRows } from '../../../src/server/record/request-rows.ts';
import { prune } from '../../../src/worker/retention/prune.ts';
import { anInvoice, openPayables } from '../../support/payables.ts';

// Agents write cents, and the rules read euros.
const kind = { payload: z.object({ invoice: z.string(), amount: z.number().transform((cents) => cents / 100) }) };

it('reports the rule and the converted amounts', async () => {
  const { desk, bank, pay, approve } = await openPayables({ kind });
  const allowed = await pay({ amount: 40_000 });
  const edited = await approve(await pay({ amount: 120_000 }), 'lea', { amount: 30_000 });
  const denied = await pay({ amount: 90_000 });
  bank.vendor.isBlocked = true;
  await approve(denied, 'lea', { amount: 80_000 });

  const rows: Record<string, RequestRow> = {};
  for await (const row of streamRequestRows({ includeAllowed: true }, desk.store)) rows[row.requestId] = row;

  expect(rows).toMatchObject({
    [allowed.draftId]: { answer: 'allowed', line: 7, amount: '400.00', currency: 'EUR' },
    [edited.draftId]: { answer: 'edited', line: 9, amount: '300.00', requestedAmount: '1200.00' },
    [denied.draftId]: { outcome: 'not_run', line: 9, amount: '800.00' },
  });
});

it('records whether the rules require approval', async () => {
  const { desk, pay } = await openPayables();
  for (const amount of [400, 900]) await pay({ amount }, { run: 'r' });

  const created = await desk.store.ledger.listEntries({ run: 'r', type: 'draft.created' });

  expect(created.map(({ body }) => body['needsApproval'])).toEqual([false, true]);
});

it('verifies actions that were reopened, postponed, edited, denied, listed late or pruned', async () => {
  const { desk, pay, approve, proceed, listKinds } = await openPayables({ kind });
  const reopened = anInvoice({ amount: 50_000 });
  await desk.propose(reopened);
  for (const amount of [40_000, 40_000]) await pay({ amount });
  await approve(await proceed(reopened), 'lea');
  await pay({ amount: 1, vendor: 'SHADY' });
  listKinds([]);
  const early = await pay({ amount: 90_000 }, { approval: { approvers: [{ id: 'lea' }] } });
  listKinds(['pay_invoice']);
  await approve(early, 'lea');
  desk.configure({ askForFacts: async () => undefined });
  const postponed = await pay({ amount: 90_000 });
  desk.configure({ askForFacts: (draft) => provideFacts(draft, desk.deps) });
  await approve(await proceed(postponed), 'lea', { amount: 80_000 });

  expect(await compareReport(desk.store)).toMatchObject({ rows: 3, allowedRows: 2, differences: [], unchecked: [] });

  const options = { parts: ['rows'], by: 'olga', isDryRun: false, nowMs: Date.now() + 86_400_000 } as const;
  await prune(desk.store, { dataFolder: desk.folder, retention: { content: 1 } }, options);
  expect(await compareReport(desk.store)).toMatchObject({ erasedRows: 5, differences: [] });
});

it.each([
  ['draft.ruling.verdict', 'ruling.verdict'],
  ['draft.ruling.converted.amount', 'ruling.converted'],
  ['draft.finalRuling.converted.amount', 'finalRuling.converted'],
  ['question.converted.amount', 'converted'],
])('detects a change to %s', async (path, column) => {
  const { desk, pay, approve } = await openPayables({ kind });
  const { draftId: id } = await approve(await pay({ amount: 120_000 }), 'lea', { amount: 90_000 });

  await desk.store.requests.updateRequest({ id, call: 'tampering', nowMs: Date.now() }, (current) => ({
    state: writePath(current?.state as unknown as Json, path.split('.'), 1) as unknown as RequestState,
    createCallerAnswer: () => null,
  }));

  expect((await compareReport(desk.store)).differences).toMatchObject([{ column }]);
});
