import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { LedgerEntry } from '../../src/contract/ledger.ts';
import { toExportedEntry } from '../../src/policy/ledger-content.ts';
import { REMOVED } from '../../src/policy/retention.ts';
import { verifyLedger } from '../../src/policy/verify-ledger.ts';
import { CallWorld } from '../support/call-world.ts';
import { findColumns, IBAN, pruneContent } from '../support/erasure.ts';

let world: CallWorld;
beforeAll(async () => void (world = await CallWorld.start({ rules: 'allow: [{ tool: pay }]' })));
afterAll(() => world.stop());

async function pay(session: string, key: string): Promise<string> {
  const attempt = randomUUID();
  const { id = '' } = await world.call({ session, tool: 'pay', input: { to: IBAN }, key, attempt });
  await world.report(id, { attempt, outcome: 'happened', result: `paid to ${IBAN}` });
  return id;
}

it('erases the arguments and the result of a call, whose key still prevents a repetition', async () => {
  const { mandate } = world;
  const id = await pay('first', 'invoice-7');
  const listEntries = (): Promise<LedgerEntry[]> => mandate.store.ledger.listEntries({ run: 'session/support/first' });
  const before = await listEntries();
  expect(before.map(({ body }) => body)).toMatchObject([
    { action: { target: { tool: 'pay' }, payload: { to: IBAN } } },
    { draftId: id },
    { call: `pay(to: "${IBAN}")` },
    { receipt: { result: `paid to ${IBAN}` } },
  ]);
  expect(await findColumns(mandate, IBAN)).not.toContain('ledger.body');

  await pruneContent(mandate);

  expect(await findColumns(mandate, IBAN)).toEqual([]);
  expect(await findColumns(mandate, before[0]?.content?.salt ?? '')).toEqual([]);
  expect(await findColumns(mandate, before[0]?.body['digest'] as string)).not.toContain('ledger.body');
  const expectHead = before.at(-1)?.hash;
  expect(await verifyLedger(mandate.store.ledger.streamEntries(), { expectHead })).toMatchObject({ ok: true });
  expect((await listEntries()).map(({ body }) => body)).toMatchObject([
    { action: { target: { tool: 'pay' }, payload: {} } },
    { draftId: id },
    { call: REMOVED },
    { status: 'completed', receipt: {} },
  ]);
  const again = { session: 'first', tool: 'pay', key: 'invoice-7' };
  const message = expect.stringContaining('Retention has removed');
  expect(await world.call({ ...again, input: { to: IBAN } })).toMatchObject({ id, status: 'done', message });
  expect(await world.call({ ...again, input: { to: 'ada' } })).toMatchObject({ id, status: 'conflict', message });
});

it('treats a field that it does not know as content, and leaves its type behind', async () => {
  const { ledger } = world.mandate.store;
  const body = { stage: 'pay', isNew: true, account: IBAN, number: 202_051, payees: [IBAN], bank: { [IBAN]: 1 } };
  const time = new Date().toISOString();
  await ledger.append([{ entryId: 'unknown', run: 'unknown', agent: null, type: 'agent.event', time, body }]);
  const readBodies = async () => (await ledger.listEntries({ run: 'unknown' })).map((entry) => entry.body);
  expect(await readBodies()).toEqual([body]);

  await pruneContent(world.mandate);

  expect(await readBodies()).toEqual([
    { stage: 'pay', isNew: true, account: REMOVED, number: REMOVED, payees: [], bank: {} },
  ]);
});

it('checks the content of an entry against its digest', async () => {
  await pay('checked', 'invoice-8');
  const [shown] = await world.mandate.store.ledger.listEntries({ run: 'session/support/checked' });
  if (shown?.content === undefined) throw new Error('The entry has no content.');
  const exported = toExportedEntry(shown);
  const { content: _content, ...erased } = exported;
  const forge = (value: object): object => JSON.parse(JSON.stringify(value).replace(IBAN, 'ada')) as object;
  const isValid = async (entry: object): Promise<boolean> => (await verifyLedger([entry], { whole: false })).ok;

  expect(JSON.stringify(erased)).not.toContain(IBAN);
  for (const entry of [shown, exported, erased]) expect(await isValid(entry)).toBe(true);
  expect(await isValid(forge(exported))).toBe(false);
  expect(await isValid({ ...exported, content: { ...shown.content, salt: '' } })).toBe(false);
  expect(await isValid({ ...shown, body: forge(shown.body) })).toBe(false);
});
