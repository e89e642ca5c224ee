import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { expect, it } from 'vitest';
import { applyRules } from '../../src/activities/order/apply-rules.ts';
import { readRestoredRestrictions } from '../../src/activities/recovery/restored-restrictions.ts';
import { copyRestrictionsWhenMade } from '../../src/activities/recovery/restriction-copies.ts';
import { newId } from '../../src/lib/new-id.ts';
import { createEmptyChanges } from '../../src/policy/approval/request-state.ts';
import { RunLifecycle } from '../../src/policy/run/run-lifecycle.ts';
import { verifyLedger } from '../../src/policy/verify-ledger.ts';
import { parseAgentKey } from '../../src/policy/approval/token.ts';
import { findStartKeyHolder } from '../../src/server/api/start-key.ts';
import type { Store } from '../../src/store/open.ts';
import { issueAgentKey, issueStartKey } from '../support/agent-key.ts';
import { anAgentInput, openedAgent } from '../support/agent-record.ts';
import { describeOnEachDatabase } from '../support/databases.ts';
import { aMandate, grantIn, withdraw } from '../support/mandates.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { useRestores } from '../support/restores.ts';
import { RunOnStore } from '../support/run-on-store.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { withVersion } from '../support/with-version.ts';

const PAY = { scope: 'tool', tool: 'pay' } as const;
const ACCOUNT = { issuer: 'https://sign-in.example.com', subject: '17' };

const order = () => ({ orderId: randomUUID(), by: 'olga', reason: 'fraud', time: new Date().toISOString() });
const apply = (store: Store, tool: string) =>
  applyRules({ ...order(), order: 'apply', text: withVersion(`deny: [{ tool: ${tool} }]`) }, store);
const listPaused = async (store: Store) => (await store.pauses.list()).map(({ tool, scope }) => tool ?? scope);

async function readApplied(store: Store): Promise<string[]> {
  return Promise.all((await store.rules.listSources()).map(({ version }) => store.rules.getText(version ?? '')));
}

async function listRestored(store: Store): Promise<string[]> {
  return (await readRestoredRestrictions(store))?.restored.map(({ restriction }) => restriction) ?? [];
}

async function changeRun(store: Store, id: string, change: (run: RunLifecycle) => unknown): Promise<void> {
  await store.runs.upsert({ id, seen: Infinity, call: randomUUID(), nowMs: Date.now() }, (run) => {
    const changing = new RunLifecycle(run!, Date.now(), newId);
    change(changing);
    return { run: changing.run, facts: changing.facts, answer: null };
  });
}

async function promote({ requests }: Store, agent: string, since: string): Promise<void> {
  const id = newId();
  await requests.upsertRequest({ id, call: id, execution: id, given: '', nowMs: 0 }, () => ({
    state: { requestId: id, workflowId: `approval/${id}`, createdAtMs: 0 },
    changes: { ...createEmptyChanges(), promotions: [{ agent, tier: 'T3', reason: 'good', since, by: ['ana'] }] },
    createCallerAnswer: () => null,
  }));
}

describeOnEachDatabase('restrictions after a restore', (fresh) => {
  const world = useRestores(async () => {
    const { location } = await fresh();
    return 'url' in location ? location.url : undefined;
  });

  it('come back in each sort, once, although two processes compare', async () => {
    const { store, backUp, install, compare, listCopies } = await world.start();
    const spec = anAgentInput();
    const [run, agent] = [spec.runId, spec.stage.agent.id];
    for (const id of [run, 'paused', 'revoked']) await new RunOnStore(store, id).open(aRunRequest([aGate()]));
    await store.agents.getOrCreate('stage', { run, agent }, () => openedAgent(spec));
    await issueAgentKey(store, 'support');
    await store.principals.add(
      { id: 'ben', kind: 'person', groups: ['finance', 'staff'], email: 'b@example.com' },
      order(),
    );
    await store.identities.linkAccount(ACCOUNT, 'ben', order());
    const phone = { channel: 'ntfy', person: 'ben', address: 'topic', mayDecideIrreversible: true };
    await store.addresses.setForActivePerson(phone, order());
    const standing = await grantIn(store, aMandate());
    const backup = await backUp();

    await apply(store, 'pay');
    await store.pauses.pause(PAY, order());
    await store.globalStops.stopEverything(order());
    await store.trust.setRevoked({ ...order(), order: 'revoke', agent: 'support' });
    await store.agents.update('stage', (each) =>
      each.recordFirstRevocation({ by: 'policy', reason: 'it broke a rule' }),
    );
    await changeRun(store, 'paused', (each) => each.pauseRun({ by: 'olga', reason: 'fraud' }));
    await changeRun(store, 'revoked', (each) => each.beginStoppingRun({ as: 'revoked', by: 'olga', reason: 'fraud' }));
    await withdraw(store, standing.id);
    for (const { id } of await store.tokens.list()) await store.tokens.revokeWithSessions(id, order());
    await tokenFor(store, 'newcomer');
    for (const id of ['ana', 'support', 'newcomer']) await store.principals.update(id, { active: false }, order());
    await store.principals.update('ben', { leave: ['finance'], email: 'new@example.com' }, order());
    await store.identities.unlinkAccount(ACCOUNT, 'ben', order());
    await store.addresses.unlinkAddress('ntfy', 'ben', order());
    await listCopies(20);
    const restored = await install(backup);
    await Promise.all([compare(restored), compare(restored)]);

    expect(await readApplied(restored)).toEqual([withVersion('deny: [{ tool: pay }]')]);
    expect(await listPaused(restored)).toEqual(['pay', 'run', 'everything']);
    expect(await restored.globalStops.getGlobalStop()).toMatchObject({
      reason: expect.stringContaining('olga: fraud'),
    });
    expect(await restored.trust.get('support')).toMatchObject({ revocation: { by: 'olga', reason: 'fraud' } });
    expect(await restored.pauses.findProgramStop({ run, agent })).toBe('revoked');
    expect(await restored.runs.get('revoked')).toMatchObject({ stopping: { as: 'revoked', by: 'olga' } });
    expect(await restored.standingApprovals.get(standing.id)).toMatchObject({ withdrawnBy: 'olga' });
    expect((await restored.tokens.list()).map(({ revokedAt }) => revokedAt !== null)).toEqual([true, true]);
    const active = (await restored.principals.list()).map(({ id, disabledAt }) => [id, disabledAt === null]);
    expect(Object.fromEntries(active)).toEqual({ ana: false, ben: true, newcomer: false, support: false });
    expect(await restored.principals.get('ben')).toMatchObject({ groups: ['staff'], email: null });
    expect(await restored.identities.findPerson(ACCOUNT)).toBeUndefined();
    expect(await restored.addresses.getActive('ntfy', 'ben')).toBeUndefined();
    expect(await listRestored(restored)).toHaveLength(17);
    expect(await restored.recovery.listUncopied()).toEqual([]);
    expect(await verifyLedger(restored.ledger.streamEntries())).toMatchObject({ ok: true });
  });

  it('keep a start key revoked', async () => {
    const { store, backUp, restore, listCopies } = await world.start();
    const [revoked, kept] = [await issueStartKey(store, 'helpdesk'), await issueStartKey(store, 'helpdesk')];
    const backup = await backUp();
    await store.tokens.revokeWithSessions(parseAgentKey(revoked)!.id, order());
    await listCopies(1);
    const restored = await restore(backup);

    await expect(findStartKeyHolder(revoked, restored)).rejects.toThrow('was revoked');
    expect(await findStartKeyHolder(kept, restored)).toBe('helpdesk');
  });

  it('follow the last change of each subject, also at a second restore, and lift nothing', async () => {
    const { store, backUp, restore, listCopies } = await world.start();
    const [old, brief] = [
      { ...PAY, tool: 'old' },
      { ...PAY, tool: 'brief' },
    ];
    await store.pauses.pause(old, order());
    await apply(store, 'first');
    const backup = await backUp();
    for (const target of [old, brief, PAY]) {
      await store.pauses.pause(target, order());
      await store.pauses.resume(target, order());
    }
    await store.pauses.pause(PAY, order());
    for (const tool of ['second', 'third']) await apply(store, tool);
    await listCopies(11);

    const first = await restore(backup);
    expect(await listPaused(first)).toEqual(['old', 'pay', 'everything']);
    expect(await readApplied(first)).toEqual([withVersion('deny: [{ tool: third }]')]);
    const laterBackup = await backUp(first);
    await first.pauses.resume(PAY, order());
    // The operator is told that it is paused already, and relies on that.
    await first.pauses.pause(old, order());
    await first.pauses.pause(brief, order());
    await applyRules({ ...order(), order: 'undo' }, first);
    await listCopies(15);

    const second = await restore(backup);
    expect(await listPaused(second)).toEqual(['old', 'brief', 'everything']);
    expect(await readApplied(second)).toEqual([]);
    expect((await listPaused(await restore(laterBackup))).toSorted()).toEqual(['brief', 'everything', 'old', 'pay']);
  });
});

const world = useRestores();

it('restricts while Temporal is away, and makes the copy later, also after a process has died', async () => {
  const { store, client, backUp, restore, compare, listCopies } = await world.start();
  const backup = await backUp();
  const connection = Connection.lazy({ address: (client.connection as Connection).options.address });
  await connection.close();
  copyRestrictionsWhenMade({ workflows: new Client({ connection }).workflow, store });
  await store.pauses.pause(PAY, order());
  const madeAt = new Date().toISOString();

  const early = await restore(backup);
  expect(await listPaused(store)).toEqual(['pay']);
  expect(await listPaused(early)).toEqual(['everything']);
  expect((await readRestoredRestrictions(early))?.unknownSince.localeCompare(madeAt)).toBe(-1);

  while ((await early.globalStops.resumeNextStep(order())) !== undefined);
  expect(await readRestoredRestrictions(early)).toBeUndefined();
  await compare(store);
  await listCopies(2);
  // A late copy stops everything again, because calls may have run against it.
  await compare(early);
  expect(await listPaused(early)).toEqual(['pay', 'everything']);
  expect(await listRestored(early)).toEqual(['pause of pay']);
});

it('makes no second copy, and a repeated or replayed one does not undo a later order', async () => {
  const { store, backUp, install, compare, listCopies, startCopy } = await world.start();
  const backup = await backUp();
  await apply(store, 'lax');
  await compare(store);
  const [copy, ...others] = await listCopies(1);
  expect(others).toEqual([]);
  await startCopy(copy?.id.replace(/\d{4}-[^/]+/, '2999-01-01T00:00:00.000Z') ?? '', copy?.input);
  await listCopies(2);
  await compare(store);
  expect(await store.globalStops.getGlobalStop()).toBeUndefined();

  const restored = await install(backup);
  await apply(restored, 'strict');
  await compare(restored);
  expect(await readApplied(restored)).toEqual([withVersion('deny: [{ tool: strict }]')]);
});

it('takes no copy of another database and no malformed one, and stops nothing for them', async () => {
  const [own, other] = [await world.start(), await world.start()];
  await own.store.pauses.pause(PAY, order());
  await apply(other.store, 'pay');
  const [[ownCopy], [otherCopy]] = [await own.listCopies(1), await other.listCopies(1)];
  const id = [...(ownCopy?.id.split('/').slice(0, 2) ?? []), ...(otherCopy?.id.split('/').slice(2) ?? [])].join('/');
  for (const [index, input] of [otherCopy?.input, null, { change: '{', signatures: ['short'] }].entries())
    await own.startCopy(`${id}${index}`, input);
  await own.listCopies(4);
  await own.compare(own.store);

  expect(await readApplied(own.store)).toEqual([]);
  expect(await listPaused(own.store)).toEqual(['pay']);
});

it('goes on without a copy that Temporal has deleted, and names a moment before it', async () => {
  const { store, client, backUp, restore, listCopies } = await world.start();
  const backup = await backUp();
  await store.pauses.pause(PAY, order());
  const madeAt = new Date().toISOString();
  const [{ id: activityId } = { id: '' }] = await listCopies(1);
  const { namespace } = client.options;
  await client.workflowService.deleteActivityExecution({ namespace, activityId });
  await until('the deletion', () =>
    client.activity
      .getHandle(activityId)
      .describe()
      .then(
        () => false,
        () => true,
      ),
  );
  const restored = await restore(backup);

  expect(await listPaused(restored)).toEqual(['everything']);
  expect((await readRestoredRestrictions(restored))?.unknownSince.localeCompare(madeAt)).toBe(-1);
});

it('keeps a standing approval withdrawn and a promotion ended, also if their grants are restored later', async () => {
  const { store, backUp, restore, listCopies } = await world.start();
  const [standing, promotedAt] = [aMandate(), '2020-01-01T00:00:00.000Z'];
  await promote(store, 'support', promotedAt);
  const backup = await backUp();
  await grantIn(store, standing);
  await withdraw(store, standing.id);
  for (const each of ['revoke', 'reinstate'] as const)
    await store.trust.setRevoked({ ...order(), order: each, agent: 'support' });
  await listCopies(5);
  const restored = await restore(backup);
  expect(await restored.trust.get('support')).toEqual({ agent: 'support', tier: 'T1' });

  await grantIn(restored, standing);
  await promote(restored, 'support', promotedAt);
  expect(await restored.standingApprovals.get(standing.id)).toMatchObject({ withdrawnBy: 'olga' });
  expect(await restored.trust.get('support')).toMatchObject({ tier: 'T1' });
  await promote(restored, 'support', new Date().toISOString());
  expect(await restored.trust.get('support')).toMatchObject({ tier: 'T3' });
});

it('restores all of a comparison or nothing, so that a process may die during it', async () => {
  const { store, backUp, install, compare, listCopies } = await world.start();
  const backup = await backUp();
  await store.pauses.pause(PAY, order());
  const [change] = await store.recovery.listUncopied();
  await listCopies(1);
  const restored = await install(backup);
  const failing = {
    key: 'other',
    changedAt: '2999-01-01T00:00:00.000Z',
    restriction: { ...change!.restriction, subject: { kind: 'stop' }, time: 'never' },
  } as const;

  await expect(restored.recovery.restoreRestrictions([change!, failing])).rejects.toThrow('Invalid ledger entry');
  expect(await listPaused(restored)).toEqual(['everything']);
  await compare(restored);
  expect(await listPaused(restored)).toEqual(['pay', 'everything']);
});
