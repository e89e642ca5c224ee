import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { OPERATIONS } from '../../src/contract/api.ts';
import { createMandate, planRun } from '../../src/client.ts';
import { MAX_OPEN_DRY_RUNS } from '../../src/policy/run/dry-run.ts';
import { issueStartKey } from '../support/agent-key.ts';
import { findColumns, pruneContent } from '../support/erasure.ts';
import { until } from '../support/until.ts';
import { CALLS, EXPLANATION, FACT, JOB, listEffects, ONLY_READ, openTeam, type Person, type Team } from './world.ts';

const START = { pipeline: 'care', inputs: { customer: 'anna' }, requester: 'sam' };

let team: Team;
beforeEach(async () => void (team = await openTeam()));
afterEach(() => team.close());

const newId = (): string => `care-${randomUUID()}`;
const plan = () => planRun(team.as('sam'), START);
const waitForRequest = (run: string) =>
  until('a request', async () => (await team.as('olga').inbox({ run }))[0]?.requestId);

async function readPage(path: string, person: Person): Promise<string> {
  const response = await team.pages.get(path, await team.pages.signIn(person));
  return response.status === 200 ? response.text() : `status ${response.status}`;
}

describe('a dry run', () => {
  it('returns the steps with their verdicts and facts, and shows each person what a real plan would', async () => {
    team.model.calls = [CALLS.read, CALLS.allowed, CALLS.denied, CALLS.asked];

    const planned = await plan();

    const { runId } = planned;
    const { cost } = await team.as('sam').report(runId);
    expect(planned).toMatchObject({
      status: 'completed',
      title: 'Plan: Look after anna',
      explanation: EXPLANATION,
      needsApproval: true,
      steps: [
        { kind: 'crm/refund', payload: { name: 'anna' }, verdict: 'allow', facts: [] },
        { kind: 'crm/rename', payload: { name: 'anna' }, verdict: 'ask', facts: [{ label: 'Tier', text: FACT }] },
      ],
      refused: [
        { kind: 'crm/erase', payload: { name: 'anna' }, reason: expect.stringContaining('customers are kept') },
      ],
      tokens: cost?.tokens,
      cost,
    });
    expect(OPERATIONS.dryRunPlan.answer.parse(planned)).toEqual(planned);
    expect(planned.tokens).toBeGreaterThan(0);
    expect(team.query('select sum(tokens) as tokens from tallies')).toMatchObject([{ tokens: planned.tokens }]);
    const throughTemporal = await createMandate(team.mandate.client).dryRunPlan(runId);
    expect(throughTemporal.omitsFacts).toBe(true);
    expect(JSON.stringify(throughTemporal)).not.toContain(FACT);
    await expect(team.as('ana').dryRunPlan(runId)).rejects.toMatchObject({ type: 'UnknownRun' });
    expect(await readPage(`/runs/${runId}/plan`, 'ana')).toBe('status 404');
    expect(await readPage(`/runs/${runId}/plan`, 'sam')).toMatch(
      /^(?!.*(name="verdict"|type="checkbox")).*customers are kept/s,
    );

    const real = await team.as('sam').start(START);
    const requestId = await waitForRequest(real.runId);
    const see = async (path: string, person: Person) => {
      const html = await readPage(path, person);
      return { person, facts: html.includes(FACT), reads: html.includes(ONLY_READ) };
    };
    const audience = [
      { person: 'sam', facts: true, reads: false },
      { person: 'owen', facts: true, reads: true },
      { person: 'olga', facts: true, reads: true },
    ] as const;
    for (const expected of audience) {
      expect(await see(`/requests/${requestId}`, expected.person)).toEqual(expected);
      expect(await see(`/runs/${runId}/plan`, expected.person)).toEqual(expected);
    }
    expect(planned.display).toEqual((await team.as('sam').displayCalls({ request: requestId })).plan);
    await expect(team.as('sam').dryRunPlan(real.runId)).rejects.toMatchObject({ type: 'InvalidInput' });
    expect(await team.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('says that the rules allow every step, and leaves nothing that would hold up the real run', async () => {
    team.model.calls = [CALLS.read, CALLS.deniedRead, CALLS.allowed, CALLS.withoutKey];
    const dry = await plan();

    expect(dry).toMatchObject({ needsApproval: false, steps: [{ verdict: 'allow' }, { verdict: 'allow' }] });
    expect(team.listTraces()).toEqual([]);
    expect((await team.as('olga').agent('care')).record).toMatchObject({ runs: 0, violations: {} });
    expect(await team.as('olga').agents()).toMatchObject([{ activity: { stages: { completed: 0, failed: 0 } } }]);

    // An earlier version took such an ID like any other.
    const { runId } = await team.as('sam').start(START, { runId: `${newId()}.dry` });
    expect(await team.as('sam').result(runId)).toMatchObject({ status: 'completed' });
    expect(listEffects(team.project)).toEqual(['refund', 'close']);
    const traces = ['requests', 'effect_claims', 'action_keys', 'action_digests', 'budget_uses', 'run_ended'];
    expect(team.listTraces()).toEqual(expect.arrayContaining(traces));
    expect((await team.as('olga').agent('care')).record.runs).toBe(1);
  });

  it('fails with the question that its agent would ask, and reports an agent with nothing to do', async () => {
    team.model.calls = [CALLS.allowed, CALLS.question];
    const asking = await plan();
    team.model.calls = [];
    const idle = await plan();

    expect(asking).toMatchObject({ status: 'failed', steps: [], error: expect.stringContaining('Which Anna') });
    expect(idle).toMatchObject({ status: 'completed', steps: [], needsApproval: false, explanation: EXPLANATION });
    expect(team.listTraces()).toEqual([]);
  });

  it("can't be continued, scheduled, given a request or an action, or taken for the real start of its ID", async () => {
    team.model.calls = [CALLS.allowed, CALLS.giveUp];
    const { runId } = await plan();
    const olga = team.as('olga');
    const action = { kind: 'crm/close', target: {}, payload: { name: 'anna' } };
    const common = { run: runId, requester: 'olga', action };
    const attempts = [
      () => olga.start({ of: runId, from: 'care', requester: 'olga' }).then((run) => olga.result(run.runId)),
      () => olga.schedules.set({ ...START, requester: 'olga', dryRun: true }, { name: 'care', cron: '0 2 1 1 *' }),
      () => olga.ask({ ...common, title: 'Close?', approvers: [{ id: 'ana' }] }),
      () =>
        olga.dispatch({ ...common, draftId: randomUUID(), agent: 'care', approval: 'rules' }).then((it) => it.result()),
      () => team.as('sam').start(START, { runId }),
    ];

    for (const attempt of attempts) await expect(attempt()).rejects.toThrow(/dry run/);
    expect((await olga.show(runId)).restartStage).toBeUndefined();
    expect(team.listTraces()).toEqual([]);
  });

  it('is refused for a start key, which would learn more than from a real run', async () => {
    const headers = { Authorization: `Bearer ${await issueStartKey(team.mandate.store, 'portal')}` };
    const start = async (more: object): Promise<number> => {
      const body = JSON.stringify({ runId: newId(), inputs: START.inputs, ...more });
      return (await fetch(`${team.url}/api/pipelines/care/runs`, { method: 'POST', headers, body })).status;
    };

    expect([await start({ dryRun: true }), await start({})]).toEqual([403, 200]);
  });

  it("isn't among the open, running or failed runs of any figure", async () => {
    const { store } = team.mandate;
    const period = { from: '2000-01-01T00:00:00.000Z', to: '9999-01-01T00:00:00.000Z' };
    team.model.calls = [CALLS.giveUp];
    await plan();
    const [release, asked] = [team.model.hold(), team.model.asked];
    await team.as('sam').start({ ...START, dryRun: true });
    await until('a model call', () => team.model.asked > asked);

    expect(await store.runs.countRunsByFilter({})).toEqual({ all: 2, running: 0, waiting: 0, failed: 0 });
    expect((await store.readStatus(Date.now())).runs.count).toBe(0);
    expect((await store.readPeriodReport(period.from, period.to)).open).toEqual([]);
    expect(await store.overview.readFigures([period])).toMatchObject([{ runs: 0, failed: 0 }]);
    release();
  });

  it('is erased by retention, although no request names its facts, reads and transcript', async () => {
    team.model.calls = [CALLS.read, CALLS.denied, CALLS.asked];
    const { runId } = await plan();

    await pruneContent(team.mandate);

    for (const text of [FACT, ONLY_READ, 'anna']) expect(await findColumns(team.mandate, text)).toEqual([]);
    const error = expect.stringContaining('Retention');
    expect(await team.as('sam').dryRunPlan(runId)).toMatchObject({ steps: [], refused: [], error });
  });

  it('has a limit of its own, apart from that of real runs', async () => {
    const release = team.model.hold();
    const sam = team.as('sam');
    const dry = { ...START, dryRun: true } as const;
    await sam.start(dry);
    await sam.start(START);
    for (let count = 1; count < MAX_OPEN_DRY_RUNS; count += 1) await sam.start(dry);

    await expect(sam.start(dry)).rejects.toThrow('open dry runs (5)');
    await expect(sam.start(START)).rejects.toThrow('open runs (1)');
    release();
  });
});

describe('the start form', () => {
  it('previews the plan, and can then still start the run', async () => {
    team.model.calls = [CALLS.asked];
    const send = await team.openForm();
    const release = team.model.hold();

    const path = (await send({ preview: 'yes' })).headers.get('location') ?? '';
    const waiting = await team.pages.get(path, await team.pages.signIn('sam'));
    release();
    await until('the plan', async () => (await readPage(path, 'sam')).includes(FACT));
    const back = /href="(\/pipelines\/care[^"]*)"/.exec(await readPage(path, 'sam'))?.[1] ?? '';
    const started = (await send()).headers.get('location') ?? '';

    expect(waiting.headers.get('refresh')).toBe('2');
    expect(await readPage(back, 'sam')).toContain('anna</textarea>');
    expect(await readPage(back, 'olga')).not.toContain('anna</textarea>');
    expect(await waitForRequest(started.replace('/runs/', ''))).toBeDefined();
    expect(await readPage(`${started}/plan`, 'sam')).toBe('status 404');
  });

  it("starts nothing once its pipeline's inputs have changed", async () => {
    const [used, unused] = [await team.openForm(), await team.openForm()];
    const started = (await used()).headers.get('location');
    await team.project.write({
      'care.yaml': { ...JOB, inputs: { ...JOB.inputs, days: { type: 'number', default: 30 } } },
    });
    await team.mandate.rest(['worker']);
    await team.mandate.work(['worker']);

    const answers = [await unused(), await unused({ preview: 'yes' })];

    expect(answers.map(({ status }) => status)).toEqual([409, 409]);
    expect(await answers[0]?.text()).toMatch(/inputs have changed.*anna.*value="30"/s);
    expect((await used()).headers.get('location')).toBe(started);
    expect(await team.as('olga').runs()).toHaveLength(1);
  });
});
