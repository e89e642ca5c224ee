import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { toActionError } from '../../src/policy/dispatch/action-error.ts';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import { describeEarlierData } from '../../src/cli/operations/earlier-data.ts';
import { readConfig } from '../../src/config/config.ts';
import { AgentLifecycle } from '../../src/policy/agent/agent-lifecycle.ts';
import type { AgentRecord } from '../../src/policy/agent/record.ts';
import type { Outcome } from '../../src/policy/dispatch/draft-state.ts';
import { REMOVED, Retention } from '../../src/policy/retention.ts';
import { verifyLedger } from '../../src/policy/verify-ledger.ts';
import { TABLES } from '../../src/store/database/tables.ts';
import type { Store } from '../../src/store/open.ts';
import { prune } from '../../src/worker/retention/prune.ts';
import { anAgentInput, openedAgent } from '../support/agent-record.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { findColumnsAt } from '../support/erasure.ts';
import { executeAction } from '../support/executed-action.ts';
import { aFounder, anAttestation } from '../support/founders.ts';
import { aMandate, grantIn } from '../support/mandates.ts';
import { PageWorld } from '../support/page-world.ts';
import { aGate, anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { openOn } from '../support/requests.ts';
import { RunOnStore } from '../support/run-on-store.ts';

const DAY = 86_400_000;
const SECRET = 'private-words';
const CODING = { base: { remote: 'r', branch: 'main', commit: 'a'.repeat(40) }, tree: '', startDigest: '', rules: '' };

let dataFolder: string;
beforeEach(async () => void (dataFolder = await mkdtemp(join(tmpdir(), 'mandate-retention-'))));
afterEach(() => rm(dataFolder, { recursive: true }));

function pruneIn(days: number, store: Store, retention: Retention = {}, isDryRun = false): ReturnType<typeof prune> {
  const request = { parts: ['rows', 'files'], by: 'olga', isDryRun, nowMs: Date.now() + days * DAY } as const;
  return prune(store, { dataFolder, retention }, request);
}

interface RunSettings {
  readonly ends?: boolean;
  readonly content?: string;
  readonly agent?: Partial<AgentRecord>;
  readonly atMs?: number;
  /** The name of the agent's output. */
  readonly output?: string;
}

/** Adds a run with an agent, a workspace and an artifact. Returns the artifact's digest. */
async function addRun(
  store: Store,
  run: string,
  { ends = true, content = run, agent = {}, atMs = Date.now(), output: name = 'change.bundle' }: RunSettings = {},
): Promise<string> {
  const onStore = new RunOnStore(store, run);
  await onStore.open(aRunRequest([aGate({ title: SECRET })], { description: SECRET }), atMs);
  const spec = { ...anAgentInput(), runId: run, inputs: { task: SECRET } };
  const record = { ...openedAgent(spec).agent, status: 'COMPLETED' as const, note: SECRET, ...agent };
  await store.agents.getOrCreate(`agent/${run}/work`, { run, agent: 'worker-1' }, () => new AgentLifecycle(record));
  const workspace = join(dataFolder, 'workspaces', run.replaceAll(':', '+58+'), 'work');
  await mkdir(workspace, { recursive: true });
  await writeFile(join(workspace, 'file'), content);
  const { digest } = await createArtifactStore(join(dataFolder, 'artifacts')).storeFile(join(workspace, 'file'));
  const output = {
    run,
    stage: 'work',
    agent: 'worker-1',
    phase: 'EXECUTE',
    class: 'beta',
    name,
  } as const;
  await store.outputs.saveOutputAsLatest({
    ...output,
    content: { SECRET },
    artifactDigest: digest,
    time: new Date(atMs).toISOString(),
  });
  if (ends) await onStore.end({ 'stages[0]': { status: 'completed', outputs: { SECRET }, note: SECRET } }, atMs);
  return digest;
}

const workspaces = async (): Promise<string[]> => (await readdir(join(dataFolder, 'workspaces'))).sort();
const exists = (digest: string): boolean =>
  existsSync(createArtifactStore(join(dataFolder, 'artifacts')).getArtifactPath(digest));

describeOnEachDatabase('retention', (fresh) => {
  it('removes each part at its default time, as the dry run says, and the pages still open', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const world = new PageWorld(store);
    await world.people('ana', 'gus');
    const digest = await addRun(store, 'nightly:1');
    const action = { kind: 'refund', target: { order: 7 }, payload: { note: SECRET } };
    const request = await openOn(store, { title: SECRET, context: { SECRET }, action });
    await request.decide({ by: 'ana', verdict: 'reject', reason: SECRET });
    const now = new Date().toISOString();
    const done = await executeAction(
      store,
      { title: SECRET },
      { proposed: now, executed: now, outcome: { receipt: { id: 7 } } },
    );
    const claim = await store.claims.get(done);
    await store.agentSessions.addAllowedCallCounts([
      { sessionId: 'claude/1', folder: '/', startedAt: now, lastCallAt: now, allowed: 1 },
    ]);

    expect(Object.values((await pruneIn(6, store)).counts)).toEqual([0, 0, 0, 0, 0, 0, 0, 0]);
    expect((await pruneIn(8, store)).counts).toMatchObject({ workspaces: 1, sessions: 0 });
    expect((await pruneIn(31, store)).counts).toMatchObject({ workspaces: 0, sessions: 1, runs: 0, requests: 0 });
    const announced = await pruneIn(401, store, {}, true);
    expect(announced).toMatchObject({ counts: { runs: 1, requests: 2, artifacts: 1 }, bytes: { artifacts: 9 } });
    expect(exists(digest)).toBe(true);
    expect(await pruneIn(401, store)).toEqual(announced);

    expect(exists(digest)).toBe(false);
    expect(await workspaces()).toEqual([]);
    for (const table of Object.keys(TABLES))
      expect(JSON.stringify({ table, rows: await database.query(`select * from ${table}`) })).not.toContain(SECRET);
    expect(await store.claims.get(done)).toEqual({
      ...claim,
      signed: { ...claim?.signed, draft: { ...claim?.signed?.draft, target: {}, payload: {} } },
      settlement: { ...claim?.settlement, receipt: {} },
    });
    expect(await request.item()).toMatchObject({ status: 'rejected', kind: 'refund', votes: [{ by: 'ana' }] });
    expect(await store.runs.getState('nightly:1')).toMatchObject({ status: 'completed' });
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true });
    expect(await store.ledger.listEntries({ type: 'data.pruned' })).toHaveLength(3);
    const cookie = await world.signIn('ana');
    for (const path of [`/requests/${request.requestId}`, '/inbox', '/agents/packer', '/agents/worker-1', '/ledger'])
      expect([path, (await world.get(path, cookie)).status]).toEqual([path, 200]);
    const again = { from: 'ask', of: 'nightly:1', requester: 'gus' };
    await expect(new RunOnStore(store, 'again').open(again as never)).rejects.toThrow(/retention removed/);
  });

  it('erases what saved answers and attempts quote, also if their request is unknown', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    await addRun(store, 'ended');
    const time = new Date().toISOString();
    const pause = { by: 'olga', reason: SECRET, since: time };
    await store.proofs.answerOnce('proof', 'order-1', async () => ({ outcome: 'accepted', message: SECRET, pause }));
    const attempt = { id: 'a', subject: 'sent', name: 'notify', number: 1, elapsedMs: 1, time };
    await store.calls.saveAttempt({ ...attempt, outcome: 'failed', error: SECRET });
    await database.execute(`insert into proposals (agent_id, name, digest, answer, draft_id) values
      ('agent/ended/work', 'a', '', '{"outcome":"accepted","draftId":"d","note":"${SECRET}"}', 'd'),
      ('agent/ended/work', 'b', '', '{"outcome":"refused","reason":"${SECRET}"}', null)`);
    const readTexts = () =>
      database.query(`select answer from used_proofs union all select error from calls
        union all select answer from proposals`);
    const before = await readTexts();

    await pruneIn(399, store, { sessions: 'never' });
    await pruneIn(401, store, { sessions: 'never' }, true);
    expect(await readTexts()).toEqual(before);
    await pruneIn(401, store, { sessions: 'never' });

    expect(await readTexts()).toEqual([
      { answer: JSON.stringify({ outcome: 'accepted', message: REMOVED, pause: { ...pause, reason: REMOVED } }) },
      { answer: REMOVED },
      { answer: '{"outcome":"accepted","draftId":"d"}' },
      { answer: `{"outcome":"refused","reason":"${REMOVED}"}` },
    ]);
  });

  it('never removes open work, unknown outcomes, undelivered changes or what it does not know', async () => {
    const store = await openFresh(fresh);
    const now = new Date().toISOString();
    const shared = await addRun(store, 'open', { ends: false, content: 'same' });
    await addRun(store, 'ended', { content: 'same' });
    const undelivered = await addRun(store, 'undelivered', { agent: { coding: CODING } });
    await addRun(store, 'unknown');
    await executeAction(store, { run: 'unknown' }, { proposed: now, executed: now, outcome: 'unknown' });
    const waiting = await openOn(store, { title: SECRET });
    await mkdir(join(dataFolder, 'workspaces', 'foreign'));
    await mkdir(join(dataFolder, 'mcp'));
    await writeFile(join(dataFolder, 'mcp', 'files.json'), '{}');
    await symlink(join(dataFolder, 'mcp'), join(dataFolder, 'workspaces', 'ended', 'link'));

    const pruned = await pruneIn(10_000, store);

    expect(pruned).toMatchObject({ counts: { workspaces: 1, runs: 1, requests: 0, artifacts: 0 }, kept: { count: 2 } });
    expect(await workspaces()).toEqual(['foreign', 'open', 'undelivered', 'unknown']);
    expect(exists(shared)).toBe(true);
    expect(exists(undelivered)).toBe(true);
    expect(existsSync(join(dataFolder, 'mcp', 'files.json'))).toBe(true);
    expect(await waiting.item()).toMatchObject({ title: SECRET });
  });

  it('keeps the work of a coding agent unless its latest commit was pushed', async () => {
    const store = await openFresh(fresh);
    const now = new Date().toISOString();
    const push = async (run: string, outcome: Outcome, earlier?: string): Promise<void> => {
      const latest = await addRun(store, run, { agent: { coding: CODING } });
      const action = { kind: 'git_push', target: {}, payload: { bundle: earlier ?? latest } };
      await executeAction(store, { run, action }, { proposed: now, executed: now, outcome });
    };
    await push('pushed', { receipt: {} });
    await push('refused', toActionError('other', 'The remote refused the push.'));
    await push('outdated', { receipt: {} }, `sha256:${'0'.repeat(64)}`);
    await addRun(store, 'uncommitted', { agent: { coding: CODING, status: 'FAILED' }, output: 'notes' });

    await pruneIn(10_000, store);

    expect(await workspaces()).toEqual(['outdated', 'refused', 'uncommitted']);
    expect(await store.runs.get('pushed')).toMatchObject({ prunedAt: expect.any(String) });
  });

  it('erases the texts of attestations, and of standing approvals once they have ended', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const grant = (text: string, days: number) => {
      const expiresAt = new Date(Date.now() + days * DAY).toISOString();
      return grantIn(store, aMandate({ reason: text, expiresAt }, { targets: [{ customer: text }] }));
    };
    const [ended, open] = [await grant(SECRET, 1), await grant('still needed', 60)];
    const time = new Date().toISOString();
    await store.standingApprovals.withdraw({ id: ended.id, by: 'olga', reason: SECRET, time });
    await store.attestations.saveAttestation(anAttestation(aFounder(), { evidence: SECRET, time }));
    expect(await findColumnsAt(database.location, SECRET)).toEqual(
      expect.arrayContaining(['attestations.statement', 'mandates.scope', 'restrictions.restriction']),
    );

    await pruneIn(31, store, { content: 30 * 86_400 });

    expect(await findColumnsAt(database.location, SECRET)).toEqual([]);
    expect(await store.standingApprovals.get(ended.id)).toMatchObject({
      reason: REMOVED,
      scope: { kinds: ['webhook'] },
    });
    expect(await store.standingApprovals.get(open.id)).toMatchObject(open);
    expect(await verifyLedger(store.ledger.streamEntries())).toMatchObject({ ok: true });
  });

  it('erases the ID that an agent gave its proposal, and the task in its expired lock', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    await addRun(store, 'named');
    await database.execute(`insert into proposals (agent_id, name, digest, answer)
      values ('agent/named/work', '${SECRET}', '', '{"outcome":"refused","reason":""}')`);
    await database.execute(`insert into locks values ('${SECRET}', 'agent/named/work', '2020-01-01T00:00:00.000Z')`);

    await pruneIn(401, store);

    expect(await findColumnsAt(database.location, SECRET)).toEqual([]);
  });

  it('keeps the ended requests of a run that stays', async () => {
    const store = await openFresh(fresh);
    const now = new Date().toISOString();
    const times = { proposed: now, executed: now, outcome: { receipt: { id: 7 } } };
    await addRun(store, 'undelivered', { agent: { coding: CODING } });
    await addRun(store, 'ended');
    const kept = await executeAction(store, { run: 'undelivered', title: SECRET }, times);
    await executeAction(store, { run: 'ended' }, times);

    expect((await pruneIn(10_000, store)).counts).toMatchObject({ runs: 1, requests: 1 });

    expect(JSON.stringify(await store.requests.get(kept))).toContain(SECRET);
  });

  it('keeps the workspace of a run whose end was restored from Temporal', async () => {
    const store = await openFresh(fresh);
    await new RunOnStore(store, 'restored').open(aRunRequest([anAgentStage()]));
    const caller = { id: 'restored', seen: Infinity, call: 'restore/first', nowMs: Date.now() };
    await store.runs.upsert(caller, (run) => {
      if (run === undefined) throw new Error('The run was not opened.');
      return { run: { ...run, status: 'completed', endedAt: new Date().toISOString() }, facts: [], answer: null };
    });
    await mkdir(join(dataFolder, 'workspaces', 'restored', 'work'), { recursive: true });

    expect(await pruneIn(10_000, store)).toMatchObject({ counts: { workspaces: 0, runs: 0 }, kept: { count: 1 } });
  });

  it('has no data of an earlier release in a new database', async () => {
    const store = await openFresh(fresh);
    await addRun(store, 'before-the-first-start', { atMs: Date.now() - 500 * DAY });

    expect(await describeEarlierData(store, readConfig({ MANDATE_DATA: dataFolder }))).toBeUndefined();
    expect((await pruneIn(0, store)).counts).toMatchObject({ workspaces: 1, runs: 1 });
  });

  it('spares the data of an earlier release until its retention is set', async () => {
    const database = await fresh();
    const store = await openFresh(async () => database);
    await database.execute(`update retention set since = '${new Date().toISOString()}'`);
    await addRun(store, 'old', { atMs: Date.now() - 500 * DAY });
    const config = readConfig({ MANDATE_DATA: dataFolder });

    expect((await pruneIn(10_000, store)).counts).toMatchObject({ workspaces: 0, runs: 0 });
    expect((await describeEarlierData(store, config))?.detail).toMatch(/1 workspaces \(3 B\).* 1 runs/);
    const retention = Retention.parse({ workspaces: '7d', content: 'never', sessions: '30d' });
    expect((await pruneIn(0, store, retention)).counts).toMatchObject({ workspaces: 1, runs: 0 });
    expect(await describeEarlierData(store, { ...config, retention })).toBeUndefined();
  });
});

it.each([{ content: 'soon' }, { content: 30 }, { content: '30' }, { content: '-1d' }, { artifacts: '7d' }])(
  'refuses the retention %j',
  (given) => {
    expect(Retention.safeParse(given).success).toBe(false);
  },
);
