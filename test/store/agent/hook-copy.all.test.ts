import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { INVITATION } from '../../../src/contract/approval/principal.ts';
import { ASK_IN_FILE } from '../../../src/files/hook/ask-in.ts';
import { DATABASE_COPY_FILE, findCopiedStop, readDatabaseCopy } from '../../../src/files/hook/database-copy.ts';
import { explainPause, explainStop } from '../../../src/policy/call/stop-text.ts';
import { openStore, type Store } from '../../../src/store/open.ts';
import { closeGap, openGap } from '../../support/gap.ts';
import { aMandate, grantIn, withdraw } from '../../support/mandates.ts';

const CALLS = [
  { client: 'claude', sessionId: 'claude/s1', tool: 'Bash' },
  { client: 'claude', sessionId: 'claude/s2', tool: 'mcp__shop__refund' },
  { client: 'gemini', sessionId: 'gemini/s1', tool: 'mcp_shop_refund' },
  { client: 'codex', sessionId: 'codex/s1', tool: 'Bash' },
];

let orders = 0;
const order = () => ({ orderId: `o${(orders += 1)}`, by: 'ada', reason: 'why', time: new Date().toISOString() });

async function open(): Promise<{ store: Store; hookFolder: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-hook-copy-'));
  const hookFolder = join(folder, 'judge');
  mkdirSync(hookFolder);
  const store = await openStore({ file: join(folder, 'mandate.db'), hookFolder });
  onTestFinished(() => store.close().finally(() => rmSync(folder, { recursive: true })));
  await store.migrate();
  return { store, hookFolder };
}

it("pauses a hook's tool that has the name of a kind", async () => {
  const { store, hookFolder } = await open();

  await store.pauses.pause({ scope: 'tool', tool: 'webhook' }, order());

  const call = { client: 'claude', sessionId: 'claude/s1', tool: 'mcp__shop__webhook' };
  expect(findCopiedStop(readDatabaseCopy(hookFolder)?.stops ?? [], call)).toMatchObject({ rule: 'paused' });
});

it('gives hooks the answers of the server as soon as a stop, a pause or a revocation changes', async () => {
  const { store, hookFolder } = await open();
  const { pauses, trust, globalStops } = store;
  const setRevoked = (agent: string, name: 'revoke' | 'reinstate') =>
    trust.setRevoked({ ...order(), agent, order: name });
  const expectHeld = async (...sessions: readonly string[]): Promise<void> => {
    const stops = readDatabaseCopy(hookFolder)?.stops ?? [];
    expect(CALLS.filter((call) => findCopiedStop(stops, call)).map(({ sessionId }) => sessionId)).toEqual(sessions);
    for (const call of CALLS) {
      const { stop, pause } = await store.agentSessions.getStatus(call.sessionId, { ...call, agent: call.client });
      expect(findCopiedStop(stops, call)?.message).toBe(stop ? explainStop(stop) : pause && explainPause(pause));
    }
  };

  await pauses.pause({ scope: 'executors' }, order());
  await pauses.pause({ scope: 'tool' }, order());
  await pauses.pause({ scope: 'tool', tool: 'webhook' }, order());
  await expectHeld();
  await pauses.pause({ scope: 'tool', tool: 'tool:shop/*' }, order());
  await expectHeld('claude/s2', 'gemini/s1');
  await pauses.resume({ scope: 'tool', tool: 'tool:shop/*' }, order());
  await pauses.pause({ scope: 'tool', tool: 'Bash', agent: 'codex' }, order());
  await expectHeld('codex/s1');
  await pauses.pause({ scope: 'agent', agent: 'gemini' }, order());
  await setRevoked('claude/s1', 'revoke');
  await expectHeld('claude/s1', 'gemini/s1', 'codex/s1');
  await setRevoked('claude/s1', 'reinstate');
  await globalStops.stopEverything(order());
  await expectHeld(...CALLS.map(({ sessionId }) => sessionId));
  while (await globalStops.resumeNextStep(order()));
  await expectHeld('gemini/s1', 'codex/s1');
  await setRevoked('claude', 'revoke');
  await expectHeld(...CALLS.map(({ sessionId }) => sessionId));
});

it('repairs a damaged copy, and leaves that of another database alone', async () => {
  const { store, hookFolder } = await open();
  await store.globalStops.stopEverything(order());
  writeFileSync(join(hookFolder, DATABASE_COPY_FILE), '');
  expect(() => readDatabaseCopy(hookFolder)).toThrow(SyntaxError);
  await store.hookCopy.refresh();
  expect(readDatabaseCopy(hookFolder)?.stops).toHaveLength(1);

  const other = { database: 'another', stops: [] };
  writeFileSync(join(hookFolder, DATABASE_COPY_FILE), JSON.stringify(other));
  await store.hookCopy.refresh();
  expect(readDatabaseCopy(hookFolder)).toEqual(other);
});

it('tells hooks as soon as their questions need the inbox', async () => {
  const { store, hookFolder } = await open();
  const readCause = () => readDatabaseCopy(hookFolder)?.inbox?.cause;
  const person = { kind: 'person' as const, groups: [], email: null };
  writeFileSync(join(hookFolder, ASK_IN_FILE), 'terminal');
  await store.principals.add({ ...person, id: 'ada' }, order());
  await grantIn(store, aMandate());
  expect(readDatabaseCopy(hookFolder)?.inbox).toEqual({ requests: [] });

  await openGap(store);
  expect(readCause()).toBe('the database was restored from a backup');
  await closeGap(store);
  const { id } = await grantIn(store, aMandate({}, { agents: ['claude'] }));
  await store.hookCopy.refresh();
  expect(readCause()).toBe('a standing approval may cover the calls');
  await withdraw(store, id);
  expect(readCause()).toBeUndefined();
  const route = { route: 'approval_required', channels: ['slack'], draftId: 'd1', time: order().time } as const;
  await store.routes.changeRoute(route, () => []);
  await store.hookCopy.refresh();
  expect(readCause()).toBe('requests go to the channel slack');
  const phone = { channel: 'ntfy', person: 'ada', address: 'topic', mayDecideIrreversible: false };
  await store.addresses.setForActivePerson(phone, order());
  expect(readCause()).toBe('ada has linked a phone');
  await store.principals.add({ ...person, id: 'ben', signedUpWith: INVITATION }, order());
  expect(readCause()).toBe('ben can decide too');
});
