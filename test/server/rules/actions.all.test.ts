import { expect, it } from 'vitest';
import { issueAgentKey } from '../../support/agent-key.ts';
import type { KindFields } from '../../../src/contract/field-shape.ts';
import { createSource, readInto } from '../../../src/rules/source-file.ts';
import { listShownRules } from '../../../src/server/rules/rule-sets.ts';
import { tryRules } from '../../../src/server/rules/try-rules.ts';
import { PageWorld } from '../../support/page-world.ts';
import { openPayables } from '../../support/payables.ts';

async function openAfterPayments(fields: Record<string, KindFields> = {}) {
  const { desk, pay, approve } = await openPayables();
  const { store, folder } = desk;
  const configuredKinds = { ruled: ['pay_invoice'], unlisted: [], fields };
  await store.accessSettings.save({ trustNamespace: true, operators: undefined, configuredKinds });
  await pay({ amount: 100 }, { agent: 'other' });
  await pay({ amount: 200 });
  await pay({ amount: 9, vendor: 'shady' });
  await approve(await pay({ amount: 900 }), 'lea');
  const page = new PageWorld(store);
  await page.people('olga');
  const cookie = await page.signIn('olga');
  const read = async (path: string) =>
    (await (await page.get(path, cookie)).text()).replaceAll(/(?:<[^>]*>|\s)+/g, ' ');
  return { store, folder, read };
}

it('shows the rules for actions with their counts, answers, spending and history', async () => {
  const { read } = await openAfterPayments();

  expect(await read('/rules')).toContain('Actions in runs');
  expect(await read('/rules/actions')).toMatch(
    /vendor is blocked.* 1 call Allow .*700.* 2 calls Ask .* 1 call 1 approved.*loaded from the file/,
  );
  for (const path of ['/rules', '/agents', '/ledger?run=rules']) expect(await read(path)).not.toContain('(actions)');
});

it("warns about a name that the worker's kind doesn't have", async () => {
  const shapes = [{ fields: { vendor: [{}], amounts: [{}] } }];
  const { read } = await openAfterPayments({ pay_invoice: { input: shapes, payload: shapes } });

  expect(await read('/rules/actions')).toMatch(/Line \d+: pay_invoice has no field .* did you mean input.amounts\? /);
});

it("doesn't count actions for an agent with a key and the same ID", async () => {
  const { store, folder, read } = await openAfterPayments();
  const file = `${folder}/mandate.rules.yaml`;
  await issueAgentKey(store, 'clerk');
  await store.rules.save(readInto(createSource('clerk', 'file', file), file), { by: null });

  expect(await read('/rules/agent?id=clerk')).not.toMatch(/ [12] (?:call|approved)/);
});

it('tries an action as it would run, and no kind that the rules leave alone', async () => {
  const [shown] = await listShownRules(await openAfterPayments());
  const trial = {
    input: '{"vendor": "SHADY", "invoice": "A", "amount": 9}',
    facts: '{"vendor": {"isBlocked": false}}',
  };
  const tryKind = (tool: string) => tryRules(shown!, { ...trial, tool }, { mayReadFiles: false });

  expect(tryKind('pay_invoice')).toMatchObject({ verdict: 'deny' });
  expect(tryKind('webhook')).toMatchObject({ field: 'tool' });
});
