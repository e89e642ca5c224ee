import { beforeEach, describe, expect, it } from 'vitest';
import { ensureAgent } from '../../../src/agent-runtime/agent-record.ts';
import { createChannels } from '../../../src/notifications/channels.ts';
import { tryAdvanceRun, type RunDeps } from '../../../src/activities/run/judge-run.ts';
import { requireCanStart, openRun } from '../../../src/activities/run/open-run.ts';
import { proveOrder, type OrderRequest, type RunRequest } from '../../../src/client.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { RunProgress, JudgedRunMessages, RunMessage } from '../../../src/contract/run/run-progress.ts';
import type { RunOrder, RunOrderAnswer } from '../../../src/contract/run/order.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, describeOnSqlite, openFresh } from '../../support/databases.ts';
import { BUILT_IN_HANDLERS } from '../../support/enforcement.ts';
import { aCondition, aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';
import { tokenFor } from '../../support/tokens.ts';

const channels = createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } });
const TWO = aRunRequest([aGate(), { ...aGate(), name: 'then' }], { items: ['one'] });

/** Acts as the workflow of one run, without a server. */
class RunOnStore {
  private readonly deps: RunDeps;
  private calls = 0;
  private version = 0;

  constructor(store: Store, deps: Partial<RunDeps> = {}) {
    this.deps = {
      store,
      channels,
      approvalRules: {},
      handlers: BUILT_IN_HANDLERS,
      trustNamespace: true,
      operators: undefined,
      isChaosMode: false,
      ...deps,
    };
  }

  async open(request: RunRequest = TWO, execution = 'first', nowMs = Date.now()): Promise<RunProgress> {
    const held = await openRun(request, { runId: 'run-1', execution }, this.call(nowMs), this.deps);
    this.version = held.version;
    return held;
  }

  async judge(
    messages: RunMessage[],
    atWork = ['stages[0]'],
    number?: number,
    seen = this.version,
  ): Promise<JudgedRunMessages> {
    const judged = await tryAdvanceRun({ seen, messages, atWork }, 'run-1', this.call(Date.now(), number), this.deps);
    this.version = judged.version;
    return judged;
  }

  async order(payload: unknown, kind: RunOrder | 'operate' = 'operate'): Promise<RunOrderAnswer | null | undefined> {
    const { answers } = await this.judge([{ kind, payload, atMs: Date.now() }]);
    return answers?.[0];
  }

  private call(nowMs: number, number = (this.calls += 1)) {
    return { workflowId: 'run/run-1', call: `execution/${number}`, nowMs };
  }
}

const ended = (path: string): RunMessage => ({ kind: 'ended', payload: { path }, atMs: Date.now() });

describeOnEachDatabase('the record of a run', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
  });

  it('is not created for a run with injected faults on normal workers', async () => {
    const chaos = { condition: 'lock_lost', phase: 'EXECUTE' } as const;

    await expect(new RunOnStore(store).open({ ...TWO, chaos })).rejects.toMatchObject({
      message: expect.stringMatching(/the workers do not inject faults; start the workers with MANDATE_CHAOS=yes/),
    });
    expect(await store.runs.get('run-1')).toBeUndefined();
  });

  it('is not created if an irreversible action needs no approval, unless the rules allow it', async () => {
    const stages = [aGate(), anAgentStage([], { actions: [{ kind: 'webhook', approval: 'none' }] })];
    const approvalRules = MinimumApprovalRules.parse({ irreversible: { allowNone: true } });

    await expect(new RunOnStore(store).open(aRunRequest(stages))).rejects.toMatchObject({
      message:
        'Run run-1: pipeline.stages[1].actions[0].approval: must ask 1 person, but is set to none; ' +
        'this requirement is set in approvals.rules.irreversible (default); show all approval rules with: mandate rules',
    });
    expect(await store.runs.get('run-1')).toBeUndefined();
    expect(await new RunOnStore(store, { approvalRules }).open(aRunRequest(stages))).toMatchObject({ version: 1 });
  });

  it('is created once, and lists the stages that the workflow is not running yet', async () => {
    const run = new RunOnStore(store);
    const first = await run.open();
    const again = await run.open();
    const known = await run.judge([]);

    expect(first.begin).toMatchObject([{ kind: 'gate', path: 'stages[0]', requestId: expect.any(String) }]);
    // After a reset, the workflow receives the same request.
    expect(again).toEqual(first);
    expect(known).toEqual({ version: 2, begin: [], stop: [], answers: [] });
    expect((await store.ledger.listEntries({ run: 'run-1' })).map(({ type }) => type)).toEqual([
      'run.started',
      'item.opened',
      'stage.started',
    ]);
    expect(await store.items.getItem({ run: 'run-1', item: 'one' })).toMatchObject({ item: 'one' });
    await expect(run.open(TWO, 'another')).rejects.toMatchObject({
      message: expect.stringMatching(/already exists/),
    });
  });

  it('is reported in full next to requests with any ids', async () => {
    const run = new RunOnStore(store);
    await run.open();
    const request = await openOn(store, {}, {}, 'approval/run/run-1');
    for (const by of ['eve', 'mal', 'eve']) await request.decide({ by, verdict: 'approve' });

    await run.judge([ended('stages[0]')]);

    const entries = await store.ledger.listEntries({ run: 'run-1' });
    expect(entries.map(({ type }) => type)).toContain('stage.ended');
  });

  it('can be changed only by its own workflow', async () => {
    await new RunOnStore(store).open();
    const deps = {
      store,
      channels,
      approvalRules: {},
      handlers: BUILT_IN_HANDLERS,
      trustNamespace: true,
      operators: undefined,
      isChaosMode: false,
    };
    const stranger = { workflowId: 'run-1', call: 'x', nowMs: Date.now() };

    await expect(tryAdvanceRun({ seen: 1, messages: [], atWork: [] }, 'run-1', stranger, deps)).rejects.toMatchObject({
      message: expect.stringMatching(/^Workflow run-1 cannot change run run-1, which belongs to workflow run\/run-1\./),
    });
  });

  it('treats a repeated call as the same call', async () => {
    const run = new RunOnStore(store);
    await run.open();
    const pause: RunMessage = { kind: 'pause', payload: 'gus', atMs: Date.now() };

    const first = await run.judge([pause], ['stages[0]'], 17);
    const again = await run.judge([pause], ['stages[0]'], 17);

    expect(first.answers).toMatchObject([{ outcome: 'accepted' }]);
    expect(again).toEqual(first);
  });

  it('ignores a late attempt, which would repeat an old order', async () => {
    const run = new RunOnStore(store);
    const { version } = await run.open();
    const pause: RunMessage = { kind: 'pause', payload: 'gus', atMs: Date.now() };
    await run.judge([pause], ['stages[0]'], 2);
    const resumed = await run.judge([{ ...pause, kind: 'resume' }], ['stages[0]'], 3);

    expect(await run.judge([pause], ['stages[0]'], 2, version)).toEqual({
      version: resumed.version,
      begin: [],
      stop: [],
    });
    expect((await store.runs.getState('run-1'))?.status).toBe('running');
  });

  it('does not store an invalid proof', async () => {
    const run = new RunOnStore(store);
    await run.open();

    for (const proof of ['\0', 'junk']) {
      expect(await run.order({ by: 'gus', proof }, 'pause')).toMatchObject({ outcome: 'Invalid', status: 'running' });
    }
    expect(await store.proofs.findAnswers(['junk'])).toEqual(new Map());
  });

  it('stores the data outputs of an agent for conditions', async () => {
    const run = new RunOnStore(store);
    const condition = aCondition('stages.work.outputs.found.ok', [aGate()]);
    await run.open(aRunRequest([anAgentStage([], { artifacts: ['found', 'docs'] }), condition]));
    const output = { run: 'run-1', stage: 'work', agent: 'a', phase: 'EXECUTE', class: 'beta', time: 'now' } as const;
    await store.outputs.saveOutputAsLatest({ ...output, name: 'found', content: { content: { ok: true } } });
    await store.outputs.saveOutputAsLatest({
      ...output,
      name: 'docs',
      content: { size: 1 },
      artifactDigest: 'sha256:00',
    });
    await store.outputs.saveOutputAsLatest({ ...output, name: 'other', content: { content: 1 } });
    const outcome = { agentId: 'a', status: 'COMPLETED', phase: 'EXIT', artifacts: [], cancelsRun: false, effects: [] };

    const { begin } = await run.judge([{ kind: 'ended', payload: { path: 'stages[0]', outcome }, atMs: Date.now() }]);

    expect((await store.runs.get('run-1'))?.stages[0]?.outputs).toEqual({ found: { ok: true } });
    expect(begin).toMatchObject([{ kind: 'gate', path: 'stages[1].then[0]' }]);
  });

  it.each([
    ['uses the latest version of data, even after many others', 'x'.repeat(30_000), { found: 'x'.repeat(30_000) }],
    ['omits data whose latest version is too long', 'x'.repeat(70_000), {}],
  ])('%s', async (_, last, known) => {
    const run = new RunOnStore(store);
    await run.open(aRunRequest([anAgentStage([], { artifacts: ['found'] })]));
    const output = { run: 'run-1', stage: 'work', agent: 'a', phase: 'EXECUTE', class: 'beta', time: 'now' } as const;
    for (const content of ['y'.repeat(30_000), 'z'.repeat(30_000), last]) {
      await store.outputs.saveOutputAsLatest({ ...output, name: 'found', content: { content } });
    }
    const outcome = { agentId: 'a', status: 'COMPLETED', phase: 'EXIT', artifacts: [], cancelsRun: false, effects: [] };

    await run.judge([{ kind: 'ended', payload: { path: 'stages[0]', outcome }, atMs: Date.now() }]);

    const stage = (await store.runs.get('run-1'))?.stages[0];
    expect(stage).toMatchObject({ status: 'completed' });
    expect(stage?.outputs).toEqual(known);
  });

  it('can continue an earlier run with its validated outputs', async () => {
    const first = new RunOnStore(store);
    const stages = [anAgentStage([], { artifacts: ['docs'] }), aGate()];
    await first.open({ ...aRunRequest(stages), enforcement: 'shadow' });
    const output = { run: 'run-1', stage: 'work', agent: 'a', phase: 'EXECUTE', class: 'beta', time: 'now' } as const;
    const digest = `sha256:${'0'.repeat(64)}`;
    const { checksum } = await store.outputs.saveOutputAsLatest({
      ...output,
      name: 'docs',
      content: { digest },
      artifactDigest: digest,
    });
    await store.outputs.markValidated({ ...output, checksums: [checksum], by: 'look', time: 'now' });
    const outcome = { agentId: 'a', status: 'COMPLETED', phase: 'EXIT', artifacts: [], cancelsRun: false, effects: [] };
    await first.judge([{ kind: 'ended', payload: { path: 'stages[0]', outcome }, atMs: Date.now() }]);

    const callOf = (runId: string) => ({ workflowId: `run/${runId}`, call: runId, nowMs: Date.now() });
    const deps = {
      store,
      channels,
      approvalRules: {},
      trustNamespace: true,
      operators: undefined,
      handlers: BUILT_IN_HANDLERS,
      isChaosMode: false,
    };
    const second = (from: string, of = 'run-1', runId = 'run-2', own = {}) =>
      openRun({ from, of, requester: 'ada', ...own }, { runId, execution: 'x' }, callOf(runId), deps);

    await expect(second('ask', 'run-0')).rejects.toMatchObject({
      message: expect.stringMatching(/^Run run-0 not found/),
    });
    await expect(second('ask')).rejects.toMatchObject({
      message: expect.stringMatching(/^Run run-1 has not ended\. .* mandate cancel run-1$/),
    });
    await first.judge([{ kind: 'withdrawn', atMs: Date.now() }, ended('stages[1]')], ['stages[1]']);
    const unknown = { type: 'InvalidInput', message: expect.stringMatching(/choose from work, ask/) };
    const check = requireCanStart({ from: 'aks', of: 'run-1', requester: 'ada' }, 'run-2', deps);
    await expect(check).rejects.toMatchObject(unknown);
    await expect(second('aks')).rejects.toMatchObject(unknown);
    expect(await second('ask')).toMatchObject({ begin: [{ kind: 'gate', path: 'stages[1]' }] });
    const { request } = (await store.runs.get('run-2')) ?? {};
    expect(request?.requester).toBe('ada');
    // These settings applied to the earlier run only.
    expect(request).not.toHaveProperty('enforcement');
    await second('ask', 'run-1', 'run-3', { enforcement: 'advisory' });
    expect((await store.runs.get('run-3'))?.request.enforcement).toBe('advisory');
    expect(await store.outputs.isArtifactValidated({ run: 'run-2', artifactDigest: digest })).toBe(true);
  });

  it('starts many stages in several answers', async () => {
    const run = new RunOnStore(store);
    const long = (name: string) => ({ ...aGate({ approvers: [{ id: '{{inputs.text}}{{inputs.text}}' }] }), name });
    const stages = [{ kind: 'parallel' as const, name: 'side', branches: [[long('a')], [long('b')], [long('c')]] }];
    const request = aRunRequest(stages, { inputs: { text: { type: 'string' } } });
    const first = await run.open({ ...request, inputs: { text: 'x'.repeat(200_000) } });
    const paths = first.begin.map(({ path }) => path);

    expect(first).toMatchObject({ hasMore: true, begin: [{ path: 'stages[0].branches[0][0]' }, {}] });
    expect(await run.judge([], paths)).toMatchObject({ begin: [{ path: 'stages[0].branches[2][0]' }], stop: [] });
  });

  it("ignores an approval by another workflow with the id of the gate's request", async () => {
    const run = new RunOnStore(store);
    const { begin } = await run.open();
    const [gate] = begin;
    if (gate?.kind !== 'gate') throw new Error('No gate began.');
    const foreign = await openOn(store, { approvers: [{ id: 'eve' }] }, {}, `approval/${gate.requestId}`);
    await foreign.decide({ by: 'eve', verdict: 'approve' });

    const error = 'Another workflow has this id.';
    await run.judge([{ kind: 'ended', payload: { path: gate.path, error }, atMs: Date.now() }]);

    expect(await store.runs.getState('run-1')).toMatchObject({
      status: 'failed',
      stages: [{ status: 'failed', error }, {}],
    });
  });

  it('marks the agent as failed if its workflow was terminated', async () => {
    const run = new RunOnStore(store);
    const { begin } = await run.open(aRunRequest([anAgentStage()]));
    const [step] = begin;
    if (step?.kind !== 'agent') throw new Error('No agent began.');
    const id = agentWorkflowId('run-1', 'work');
    await ensureAgent(id, store);
    await run.judge([ended('stages[0]')]);

    expect(await store.agents.get(id)).toMatchObject({
      status: 'FAILED',
      error: "The agent's Temporal workflow was terminated.",
    });
    expect(await store.runs.getState('run-1')).toMatchObject({ status: 'failed' });
  });

  it('is listed page by page, newest first, with its pause', async () => {
    const [early, late] = [Date.parse('2026-01-31T12:00:00.000Z'), Date.parse('2026-01-31T13:00:00.000Z')];
    const deps = {
      store,
      channels,
      approvalRules: {},
      handlers: BUILT_IN_HANDLERS,
      trustNamespace: true,
      operators: undefined,
      isChaosMode: false,
    };
    for (const [runId, nowMs] of [
      ['a', early],
      ['b', late],
      ['c', late],
    ] as const) {
      await openRun(TWO, { runId, execution: 'x' }, { workflowId: `run/${runId}`, call: runId, nowMs }, deps);
    }
    const pause: RunMessage = { kind: 'pause', payload: { by: 'gus', reason: 'lunch' }, atMs: late };
    await tryAdvanceRun(
      { seen: 1, messages: [pause], atWork: [] },
      'b',
      { workflowId: 'run/b', call: '2', nowMs: late },
      deps,
    );

    const first = await store.runs.listRuns({ limit: 2 });
    const rest = await store.runs.listRuns({ limit: 2, after: first.at(-1) });

    expect(first).toMatchObject([
      { runId: 'c', status: 'running', stages: [{ name: 'ask', status: 'running' }, { status: 'pending' }] },
      { runId: 'b', status: 'paused', pause: { by: 'gus', reason: 'lunch', since: '2026-01-31T13:00:00.000Z' } },
    ]);
    expect(rest.map(({ runId }) => runId)).toEqual(['a']);
  });
});

describeOnSqlite('an order', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
  });

  const given = (order: Partial<OrderRequest> = {}): OrderRequest => ({ order: 'pause', by: 'gus', ...order });

  async function running(deps: Partial<RunDeps> = {}): Promise<RunOnStore> {
    const run = new RunOnStore(store, deps);
    await run.open();
    return run;
  }

  describe('where the namespace is not trusted', () => {
    const untrusted = { trustNamespace: false };
    // The approvers of the run's gates.
    beforeEach(() => tokenFor(store, 'ana'));

    it("is accepted with the token of an active person, and recorded in that person's name", async () => {
      const token = await tokenFor(store, 'ada');
      const run = await running(untrusted);

      expect(await run.order(proveOrder(token, 'run-1', { order: 'pause', reason: 'lunch' }))).toMatchObject({
        outcome: 'accepted',
        status: 'paused',
        message: "The run won't start any stages or actions until you resume it with: mandate resume run-1",
      });
      expect((await store.ledger.listEntries({ run: 'run-1' })).at(-1)).toMatchObject({
        type: 'run.paused',
        body: { by: 'ada', reason: 'lunch' },
      });
    });

    it('is refused and recorded without a proof', async () => {
      const run = await running(untrusted);

      expect(await run.order(given())).toMatchObject({
        outcome: 'NotAnOperator',
        message: expect.stringMatching(/^The command isn't signed, .* from gus/),
      });
      expect((await store.ledger.listEntries({ run: 'run-1' })).at(-1)).toMatchObject({ type: 'message.refused' });
      expect((await store.runs.getState('run-1'))?.status).toBe('running');
    });

    it.each<[string, (proven: OrderRequest) => OrderRequest]>([
      ['another order', (proven) => ({ ...proven, order: 'cancel' })],
      ['another reason', (proven) => ({ ...proven, reason: 'because' })],
      ['another id', (proven) => ({ ...proven, orderId: 'another' })],
      ['another person', (proven) => ({ ...proven, by: 'gus' })],
    ])('is refused with the proof of %s', async (_what, change) => {
      const token = await tokenFor(store, 'ada');
      const run = await running(untrusted);

      expect(await run.order(change(proveOrder(token, 'run-1', { order: 'pause' })))).toMatchObject({
        outcome: 'Invalid',
      });
    });

    it('is refused with the proof of another objective', async () => {
      const run = await running(untrusted);
      const proven = proveOrder(await tokenFor(store, 'ada'), 'run-1', {
        order: 'redirect',
        objective: 'Write a poem.',
      });
      const changed = await run.order({ ...proven, objective: 'Write a novel.' });
      const own = await run.order(proven);

      expect(changed).toMatchObject({ outcome: 'Invalid', message: expect.stringMatching(/proof/) });
      expect(own).toMatchObject({
        outcome: 'Invalid',
        message:
          "All of the run's agents have finished, so they can't be redirected. Start a new run with: mandate run PIPELINE",
      });
    });

    it('is refused with a proof for another run', async () => {
      const run = await running(untrusted);
      const proven = proveOrder(await tokenFor(store, 'ada'), 'run-2', { order: 'pause' });

      expect(await run.order(proven)).toMatchObject({ outcome: 'Invalid' });
    });

    it('is refused from a deactivated user', async () => {
      const token = await tokenFor(store, 'ada');
      await store.principals.update('ada', { active: false }, { by: 'root', time: new Date().toISOString() });
      const run = await running(untrusted);

      expect(await run.order(proveOrder(token, 'run-1', { order: 'pause' }))).toMatchObject({
        outcome: 'NotAnOperator',
        message: expect.stringMatching(/^The user ada was disabled/),
      });
    });

    it('counts once: a repeated order receives the first answer and changes nothing', async () => {
      const token = await tokenFor(store, 'ada');
      const run = await running(untrusted);
      const resume = proveOrder(token, 'run-1', { order: 'resume' });
      await run.order(proveOrder(token, 'run-1', { order: 'pause' }));
      const first = await run.order(resume);
      await run.order(proveOrder(token, 'run-1', { order: 'pause' }));

      expect(await run.order(resume)).toEqual(first);
      expect((await store.runs.getState('run-1'))?.status).toBe('paused');
    });
  });

  it('is accepted only from configured operators, by name or group', async () => {
    await store.principals.add(
      { id: 'ada', kind: 'person', groups: ['ops'], email: null },
      { by: 'root', time: new Date().toISOString() },
    );
    const run = await running({ operators: [{ id: 'olga' }, { group: 'ops' }] });

    expect(await run.order(given({ by: 'gus' }))).toMatchObject({ outcome: 'NotAnOperator' });
    expect(await run.order(given({ by: 'ada' }))).toMatchObject({ outcome: 'accepted' });
    expect(await run.order(given({ by: 'olga', order: 'resume' }))).toMatchObject({ outcome: 'accepted' });
  });

  it.each([{}, 17, { by: '' }, { by: 'gus', more: true }, { tooLong: 3_000_000 }])(
    'changes nothing if it is malformed: %j',
    async (payload) => {
      const run = await running();

      expect(await run.order(payload, 'pause')).toMatchObject({ outcome: 'Invalid', status: 'running' });
    },
  );

  it('for an ended run is answered with its final status', async () => {
    const run = await running();
    await run.judge([{ kind: 'withdrawn', atMs: Date.now() }, ended('stages[0]')]);

    expect(await run.order(given())).toMatchObject({ outcome: 'AlreadyEnded', status: 'cancelled' });
  });
});
