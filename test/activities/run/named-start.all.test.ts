import { beforeEach, describe, expect, it } from 'vitest';
import type { RequestDeps } from '../../../src/activities/approval/request-deps.ts';
import { requireOwnRun } from '../../../src/activities/run/judge-run.ts';
import { openRun, requireCanStart } from '../../../src/activities/run/open-run.ts';
import { recordRefusedRun } from '../../../src/activities/run/refused-run.ts';
import { signRequest } from '../../../src/client/sign-request.ts';
import type { NamedPipeline } from '../../../src/contract/run/named-pipeline.ts';
import { ExpandedPipeline } from '../../../src/contract/run/short-pipeline.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { createChannels } from '../../../src/notifications/channels.ts';
import { findPipelineChanges } from '../../../src/policy/run/continuation.ts';
import { prepareStageInput } from '../../../src/policy/run/step.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { BUILT_IN_HANDLERS } from '../../support/enforcement.ts';
import { ERASURE } from '../../support/named-pipelines.ts';
import { aGate, anAgentStage } from '../../support/pipelines.ts';
import { RequestOnStore } from '../../support/requests.ts';
import { tokenFor } from '../../support/tokens.ts';

const channels = createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } });
const ROLES = { operators: [{ id: 'olga' }], auditors: [{ id: 'aud' }] };
const ENTRY = {
  name: 'erasure',
  file: '/opt/erasure/pipeline.yaml',
  starters: [{ group: 'support' }, { id: 'sue' }, { id: 'aud' }],
  maxOpenRuns: 50,
};
const LISTED = { ...ENTRY, pipeline: ExpandedPipeline.parse(ERASURE) };
const START = { pipeline: 'erasure', inputs: { customer: 42 } };
const ENDS_AT_ONCE = { ...START, inputs: { customer: 0 } };
const EXISTS = { type: 'InvalidInput', message: expect.stringContaining('already exists') };

describeOnEachDatabase('a start by name', (fresh) => {
  let store: Store;
  const tokens: Record<string, string> = {};
  const by = () => ({ by: 'root', time: new Date().toISOString() });
  const list = (...pipelines: NamedPipeline[]) =>
    store.accessSettings.save({ ...ROLES, trustNamespace: false, pipelines });

  beforeEach(async () => {
    store = await openFresh(fresh);
    await store.principals.add({ id: 'sam', kind: 'person', groups: ['support'], email: null }, by());
    for (const person of ['sam', 'sue', 'ana', 'olga', 'aud']) tokens[person] = await tokenFor(store, person);
    await list(LISTED);
  });

  function createDeps(trustNamespace = false) {
    const others = { approvalRules: {}, handlers: BUILT_IN_HANDLERS, isChaosMode: false };
    return { ...ROLES, ...others, store, channels, trustNamespace };
  }
  function send(input: object, runId = 'erasure-1', trustNamespace = false) {
    const call = { workflowId: `run/${runId}`, call: newId(), nowMs: Date.now() };
    return openRun(input, { runId, execution: newId() }, call, createDeps(trustNamespace));
  }
  const sign = (person: string, input: object, runId = 'erasure-1') =>
    signRequest(tokens[person], `run/${runId}`, input);
  const open = (person: string, input: object = START, runId = 'erasure-1') => send(sign(person, input, runId), runId);

  it.each(['sam', 'sue', 'olga'])("opens the listed pipeline for %s, in its file's folder", async (person) => {
    await open(person, { ...START, requester: 'ana' });

    expect(await store.runs.get('erasure-1')).toMatchObject({
      isRequesterProven: true,
      request: { pipeline: LISTED.pipeline, requester: person, baseDirectory: '/opt/erasure' },
    });
  });

  it('is refused for others, for auditors, for an unknown name and without a proof', async () => {
    const refused = [
      sign('ana', START),
      sign('aud', START),
      sign('sam', { pipeline: 'other' }),
      { ...START, requester: 'sam' },
    ];

    for (const input of refused) await expect(send(input)).rejects.toMatchObject({ type: 'NotAllowed' });
    expect(await store.runs.has('erasure-1')).toBe(false);
  });

  it('needs no proof in a trusted namespace, but still an active starter', async () => {
    await send({ ...START, requester: 'sam' }, 'erasure-1', true);
    await store.principals.update('sue', { active: false }, by());

    for (const requester of ['ana', 'sue'])
      await expect(send({ ...START, requester }, 'erasure-2', true)).rejects.toMatchObject({ type: 'NotAllowed' });
  });

  it("doesn't let a starter send settings, a pipeline or a continuation", async () => {
    await open('sam', ENDS_AT_ONCE, 'erasure-0');

    for (const field of [{ enforcement: 'off' }, { baseDirectory: '/' }, { of: 'erasure-0', from: 'if' }])
      await expect(open('sam', { ...START, ...field })).rejects.toMatchObject({ type: 'InvalidInput' });
    for (const input of [
      { ...START, pipeline: ERASURE },
      { of: 'erasure-0', from: 'if' },
    ])
      await expect(open('sam', input)).rejects.toMatchObject({ type: 'NotAllowed' });
  });

  it.each(['order-17', 'erasure', 'erasure-all-1'])("can't take the ID %s", async (runId) => {
    await list(LISTED, { ...ENTRY, name: 'erasure-all' });

    await expect(open('sam', START, runId)).rejects.toMatchObject({ type: 'InvalidInput' });
  });

  it('leaves the ID of a scheduled run to operators', async () => {
    const runId = 'erasure-nightly-2030-01-01T02:00:00Z';

    await expect(open('sam', START, runId)).rejects.toMatchObject({ type: 'NotAllowed' });
    await expect(open('olga', START, runId)).resolves.toBeDefined();
  });

  it.each([
    ['is disabled', [ENTRY]],
    ['is no longer listed', []],
  ])('alerts operators if a scheduled pipeline %s', async (_, pipelines) => {
    const runId = 'erasure-2030-01-01T02:00:00Z';
    await list(...pipelines);

    await expect(open('olga', START, runId)).rejects.toThrow('erasure');
    expect(await store.notifications.listAbout(runId)).toMatchObject([{ class: 'run_failed' }]);
  });

  it('alerts operators if a restore has lost an open run', async () => {
    const call = { workflowId: 'run/erasure-9', call: newId(), nowMs: Date.now() };

    await recordRefusedRun('erasure-9', call, { reason: 'Everything was stopped.' }, store);
    await expect(requireOwnRun('erasure-9', call, store)).rejects.toMatchObject({ type: 'RequestLost' });
    expect(await store.notifications.listAbout('erasure-9')).toContainEqual(
      expect.objectContaining({ class: 'run_failed', message: expect.stringContaining('older backup') }),
    );
  });

  async function openUnnamedAction(roles: Partial<RequestDeps>) {
    await open('sam');
    const draftId = newId();
    const request = new RequestOnStore(store, roles, `action/${draftId}`);
    const action = { kind: 'webhook', target: { url: 'https://example.org/hook' }, payload: { body: {} } };
    const proposal = { draftId, action, agent: 'bot', run: 'erasure-1', requester: 'sam', approval: 'none' };
    await request.open({ ...proposal, concern: 'It may be a mistake.' }, 'action');
    return (await store.requests.get(draftId))?.state;
  }

  it('asks operators, and not the starter, about an action for which nobody is named', async () => {
    expect((await openUnnamedAction(ROLES))?.question?.approval.approvers).toMatchObject([{ id: 'olga' }]);
  });

  it('refuses such an action if there is no operator', async () => {
    const state = await openUnnamedAction({ operators: [{ group: 'ops' }] });

    expect(state?.question).toBeUndefined();
    expect(state?.draft?.error).toEqual(expect.stringContaining('no operator to ask'));
  });

  it('is remembered by the runs that continue it', async () => {
    await open('sam', ENDS_AT_ONCE, 'erasure-0');
    await open('olga', { of: 'erasure-0', from: 'if' }, 'again');

    expect(await store.runs.get('again')).toMatchObject({ continuesNamed: true });
    expect(await store.runs.get('again')).not.toHaveProperty('isNamed');
  });

  describe('is continued', () => {
    const check = (name: string, condition = 'variables.limit > 0.0') => ({ kind: 'gate', name, condition });
    const [first, second, last] = [check('first'), check('second', 'true'), check('last', 'false')];
    const job = (changes: object = {}): NamedPipeline => {
      const written = { ...ERASURE, variables: { limit: 1, unused: 1 }, stages: [first, second, last], ...changes };
      return { ...ENTRY, pipeline: ExpandedPipeline.parse(written) };
    };
    const again = (from = 'last', of = 'erasure-1', runId = 'again') => open('olga', { of, from }, runId);
    const readChanges = async (run = 'again') => findPipelineChanges(await store.ledger.listEntries({ run }));

    beforeEach(async () => {
      await list(job());
      await open('sam');
    });

    it('without a word of changes if there are none', async () => {
      await again();

      expect(await readChanges()).toBeUndefined();
    });

    it('with the current pipeline, also after another continuation', async () => {
      await again();
      const { customer } = ERASURE.inputs;
      const stages = [first, second, check('last', 'true')];
      await list(job({ inputs: { customer }, variables: { limit: 1, unused: 2 }, stages }));

      expect((await again('last', 'again', 'third')).report).toMatchObject({ status: 'completed' });
      expect(await readChanges('third')).toEqual(['inputs.note', 'variables.unused', 'stages.last.condition']);
    });

    it.each([
      ['has changed', { stages: [check('first', 'true'), second, last] }, 'first'],
      ['uses a changed variable', { variables: { limit: 2 } }, 'first'],
      ['is new', { stages: [first, second, check('new'), last] }, 'new'],
      ['is gone', { stages: [first, last] }, 'second'],
    ])('only if no earlier stage %s', async (_, changes, stage) => {
      await list(job(changes));

      await expect(again()).rejects.toMatchObject({
        type: 'InvalidInput',
        message: expect.stringContaining(`"${stage}"`),
      });
      await expect(again('first')).resolves.toBeDefined();
    });

    it('from a stage that is new', async () => {
      await list(job({ stages: [first, second, check('new'), last] }));

      expect((await again('new')).report?.stages.map(({ name }) => name)).toEqual(['first', 'second', 'new', 'last']);
    });

    it.each([
      [[ENTRY], 'Unavailable'],
      [[], 'InvalidInput'],
    ])('only while the pipeline is listed and valid (%#)', async (pipelines, type) => {
      await list(...pipelines);

      await expect(again()).rejects.toMatchObject({ type });
    });
  });

  it("doesn't ask for a new ID during a global stop", async () => {
    await store.globalStops.stopEverything({ ...by(), orderId: 'stop', reason: 'drill' });
    const refusal = { type: 'Frozen', message: expect.stringContaining('again with the same ID') };

    await expect(open('sam')).rejects.toMatchObject(refusal);
    await expect(requireCanStart(sign('sam', START), 'erasure-1', createDeps())).rejects.toMatchObject(refusal);
  });

  it('alerts nobody if a global stop refuses a dry run', async () => {
    await store.globalStops.stopEverything({ ...by(), orderId: 'stop', reason: 'drill' });

    await expect(open('sam', { ...START, dryRun: true })).rejects.toMatchObject({ type: 'Frozen' });

    expect(await store.ledger.listEntries({ type: 'run.refused' })).toEqual([]);
  });

  it('returns the same run when repeated, even if the file has changed or become invalid', async () => {
    const first = await open('sam', ENDS_AT_ONCE);
    const changed = ExpandedPipeline.parse({ name: 'erasure', stages: [aGate()] });

    for (const entry of [{ ...ENTRY, pipeline: changed }, ENTRY]) {
      await list(entry);
      expect(await open('sam', { ...START, inputs: { customer: 0, note: 'none' } })).toEqual(first);
    }
  });

  it('is refused under a used ID with other inputs, another starter or no proof', async () => {
    await open('sam');
    const check = (input: object) => requireCanStart(input, 'erasure-1', createDeps());

    await check(sign('sam', START));
    for (const input of [sign('sam', ENDS_AT_ONCE), sign('sue', START), { ...START, requester: 'sam' }])
      await expect(check(input)).rejects.toMatchObject(EXISTS);
  });

  it('is refused if the pipeline is disabled', async () => {
    await list(ENTRY);

    await expect(open('sam')).rejects.toMatchObject({ type: 'Unavailable' });
  });

  it('is refused with too long inputs, and leaves the ID free', async () => {
    const inputs = { customer: 1, note: 'x'.repeat(65_536) };

    await expect(open('sam', { ...START, inputs })).rejects.toMatchObject({ type: 'InvalidInput' });
    await expect(open('sam')).resolves.toBeDefined();
  });

  it('never exceeds maxOpenRuns, and counts only open runs', async () => {
    await list({ ...LISTED, maxOpenRuns: 3 });
    await open('sam', ENDS_AT_ONCE, 'erasure-ended');

    const starts = await Promise.allSettled(Array.from({ length: 20 }, (_, n) => open('sam', START, `erasure-${n}`)));

    const refusals = starts.flatMap((each) => (each.status === 'rejected' ? [each.reason.type] : []));
    expect(refusals).toEqual(Array(17).fill('Unavailable'));
    expect(await store.runs.countOpen({ pipeline: 'erasure', isDry: false })).toBe(3);
  });

  it('never expands an input as a template', async () => {
    const stage = anAgentStage();
    const stages = [{ ...stage, agent: { ...stage.agent, objective: '{{inputs.note}} {{variables.copy}}' } }];
    const variables = { copy: '{{inputs.note}}', secret: 'hidden' };
    await list({ ...ENTRY, pipeline: ExpandedPipeline.parse({ ...ERASURE, variables, stages }) });

    await open('sam', { ...START, inputs: { customer: 1, note: '{{variables.secret}}' } });

    const run = (await store.runs.get('erasure-1'))!;
    expect(prepareStageInput(run, run.stages[0]!)).toMatchObject({
      input: { stage: { agent: { objective: '{{variables.secret}} {{variables.secret}}' } } },
    });
  });
});
