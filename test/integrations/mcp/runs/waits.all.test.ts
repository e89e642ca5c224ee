import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { checkWaitingWork } from '../../../../src/cli/setup/doctor-waits.ts';
import { changeTurn } from '../../../../src/policy/agent/workflow-turn.ts';
import { until } from '../../../support/until.ts';
import type { Run } from '../../../workflows/workflow-agent/world.ts';
import { act, CrmWorld, show, someone } from './crm-world.ts';
import { CRM_COMMAND, RemoteCrm } from './crm.ts';

const world = new CrmWorld();
const remote = new RemoteCrm();
beforeAll(async () => {
  await remote.listen();
  const servers = { crm: { command: CRM_COMMAND }, web: { url: remote.url, stateless: true, timeoutSeconds: 2 } };
  await world.openCrm({ ...servers, own: { url: remote.url } }, [remote], { env: { MANDATE_MAX_MCP_SESSIONS: '1' } });
});
afterEach(() => void (remote.refuse = () => undefined));
afterAll(async () => {
  await world.close();
  remote.close();
});

/** Answers the first calls with 429, and returns the times of all calls. */
function limitCalls(count: number, seconds: number): number[] {
  const times: number[] = [];
  remote.refuse = ({ method }) =>
    method === 'tools/call' && times.push(Date.now()) <= count
      ? { status: 429, headers: { 'Retry-After': String(seconds) } }
      : undefined;
  return times;
}

async function approve(...steps: ReturnType<typeof act>[]): Promise<Run> {
  const run = await world.plan(...steps);
  await run.decide('approve');
  return run;
}

async function expectCompletion(run: Run): Promise<void> {
  (await run.next()).finish();
  expect(await run.result()).toMatchObject({ status: 'completed', warnings: [] });
}

const findWait = async (run: Run) => (await world.mandate.store.runs.getState(run.id))?.waits?.[0];
const diagnose = async () => (await checkWaitingWork(world.mandate.config)).map(({ detail }) => detail);

describe('an approved step', () => {
  it('waits as long as its server asks, for more attempts and longer than its timeout', async () => {
    const by = someone();
    const times = limitCalls(3, 2);
    await expectCompletion(await approve(act('web/open', { by }), act('web/close', { by })));

    expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(2_000);
    expect(world.describeCalls(by)).toEqual(['open default', 'close default']);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it("waits for a server that can't be reached, and doctor names it", async () => {
    const by = someone();
    const run = await world.plan(act('web/open', { by }));
    remote.close();
    await run.decide('approve');
    await world.waitForDeferral(run);

    expect(await diagnose()).toEqual([expect.stringContaining('The MCP server web cannot be reached')]);
    await remote.listen();
    await expectCompletion(run);
    expect(await diagnose()).toEqual([]);
  });

  it("waits without a claim for a server that doesn't start", async () => {
    const broken = path.join(world.folder, 'broken');
    const run = await world.plan(act('crm/open', { by: someone() }));
    writeFileSync(broken, '');
    await run.decide('approve');

    expect(await world.waitForDeferral(run)).toMatchObject({ status: 'approved', deferred: { awaits: 'worker' } });
    rmSync(broken);
    await expectCompletion(run);
  });

  it("keeps waiting through a pause and a failed query, and isn't shown as waiting once it runs", async () => {
    const by = someone();
    const [gate, proceed] = world.createGate();
    const times = limitCalls(1, 2);
    const { limits } = world.mandate.store;
    const run = await world.plan(act('web/open', { by, until: gate }));
    const { refuse } = remote;
    const paused = new Promise((resolve) => {
      remote.refuse = (message) => {
        if (message.method === 'tools/call' && times.length === 0)
          resolve(world.client.operate(run.id, { order: 'pause', by: 'olga' }));
        return refuse(message);
      };
    });
    await run.decide('approve');
    await paused;
    await until('the pause', async () => (await world.listActions(run))[0]?.deferred?.reason.includes('olga'));
    expect(await diagnose()).toEqual([]);
    const callsInPause = times.length;
    const failing = vi.spyOn(limits, 'findProviderPauseEndMs').mockRejectedValueOnce(new Error('connection refused'));
    await world.client.operate(run.id, { order: 'resume', by: 'olga' });
    await world.waitForCall(by);
    failing.mockRestore();
    const findings = await diagnose();
    proceed();

    expect({ callsInPause, findings }).toEqual({ callsInPause: 1, findings: [] });
    await expectCompletion(run);
  });

  it('keeps waiting if the last check before its next attempt fails once', async () => {
    const { calls, claims } = world.mandate.store;
    const saveAttempt = calls.saveAttempt.bind(calls);
    const saving = vi.spyOn(calls, 'saveAttempt').mockImplementation((attempt) => {
      if (attempt.outcome === 'begun') {
        saving.mockRestore();
        vi.spyOn(claims, 'findStopOfEffects').mockRejectedValueOnce(new Error('connection refused'));
      }
      return saveAttempt(attempt);
    });
    const times = limitCalls(1, 1);
    await expectCompletion(await approve(act('web/open', { by: someone() })));
    vi.restoreAllMocks();

    expect(times).toHaveLength(2);
  });

  it('alerts operators to a long wait, which a revocation ends without another attempt', async () => {
    const times = limitCalls(1, 3_600);
    const actions = [{ kind: 'web/select', approval: 'rules' as const }];
    const run = await world.start({ agent: { id: 'revoked' }, stage: { actions } });
    (await run.next()).call(act('web/select', { by: someone() }));
    await until('the alert', async () =>
      (await run.entries('notification.sent')).find((each) => each['class'] === 'worker_missing'),
    );
    const waiting = await world.mandate.store.runs.listRuns({ limit: 50, only: 'waiting' });
    expect(waiting.map(({ runId }) => runId)).toContain(run.id);
    await world.client.operate(run.id, { order: 'revoke', by: 'olga' });
    await run.action('completed_with_error');

    expect(await diagnose()).toEqual([]);
    expect(times).toHaveLength(1);
  });

  it("fails if its approval would expire before the server's wait ends", async () => {
    limitCalls(1, 3_600);
    const run = await world.start({
      stage: { actions: [{ kind: 'web/reserve', approval: 'rules', ttlSeconds: 600 }] },
    });
    const { results } = await (await run.next()).step(act('web/reserve', { name: 'anna' }));

    expect(JSON.stringify(results)).toContain('would expire before the next one');
  });
});

it('a read waits if its server turns away the start of its session', async () => {
  const times: number[] = [];
  remote.refuse = ({ method }) =>
    method === 'initialize' && times.push(Date.now()) === 1
      ? { status: 429, headers: { 'Retry-After': '1' } }
      : undefined;
  const prompt = await (await (await world.startRun()).next()).step(show('own', { by: someone() }));

  expect(prompt.results).toEqual([{ outcome: 'read', text: 'show default' }]);
  expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(1_000);
  prompt.finish();
});

it('a read shows that it waits for the pause of its tool', async () => {
  const { pauses } = world.mandate.store;
  const target = { scope: 'tool', tool: 'web/show' } as const;
  const order = { by: 'olga', reason: 'a drill', time: new Date().toISOString() };
  const run = await world.startRun();
  await pauses.pause(target, order);
  const shown = (await run.next()).step(show('web', { by: someone() }));

  expect(await until('the wait', () => findWait(run))).toEqual({ cause: 'frozen', stage: 'work' });
  await pauses.resume(target, order);
  const prompt = await shown;
  expect(await findWait(run)).toBeUndefined();
  prompt.finish();
});

describe('at the limit of its executor', () => {
  it("a step waits before its claim, and a read without using up its turn's time", async () => {
    const [by, reader] = [someone(), someone()];
    const [gate, proceed] = world.createGate();
    const waiting = await world.plan(act('crm/open', { by }));
    const holder = await approve(act('crm/open', { by: `${by} first`, until: gate }));
    await world.waitForCall(`${by} first`);
    const reading = await world.startRun();
    const shown = (await reading.next()).step(show('crm', { by: reader }));
    await waiting.decide('approve');

    expect(await world.waitForDeferral(waiting)).toMatchObject({ status: 'approved' });
    await until('a stopped clock', async () => {
      const clock = (await world.mandate.store.agents.get(reading.agentId))?.workflowTurn?.clock;
      return clock !== undefined && 'leftMs' in clock;
    });
    expect([...world.listCalls(by), ...world.listCalls(reader)]).toEqual([]);
    proceed();
    (await shown).finish();
    await Promise.all([holder, waiting].map(expectCompletion));
    expect(world.describeCalls(reader)).toEqual(['show default']);
  });

  it('a read shows what it waits for, and alerts operators once after 3 minutes', async () => {
    const [by, reader] = [someone(), someone()];
    const [gate, proceed] = world.createGate();
    const holder = await approve(act('crm/open', { by, until: gate }));
    await world.waitForCall(by);
    const reading = await world.startRun();
    const shown = (await reading.next()).step(show('crm', { by: reader }));

    expect(await until('the wait', () => findWait(reading))).toEqual({ cause: 'session', stage: 'work' });
    await until(
      'the outage',
      async () => (await world.mandate.store.agents.get(reading.agentId))?.workflowTurn?.outage,
    );
    await world.mandate.store.agents.update(reading.agentId, (changing) => {
      changing.agent = changeTurn(changing.agent, { outage: { sinceMs: Date.now() - 180_000, isAlerted: false } });
    });
    const listAlerts = async () =>
      (await reading.entries('notification.sent')).filter((each) => each['class'] === 'agent_stalled');
    await until('the alert', async () => (await listAlerts()).length > 0);
    proceed();
    const prompt = await shown;

    expect(await findWait(reading)).toBeUndefined();
    expect((await listAlerts()).length).toBe(1);
    prompt.finish();
    await expectCompletion(holder);
  });

  it("a plan that holds a session doesn't wait for the key of one that needs it", async () => {
    const [by, name] = [someone(), someone()];
    const [gate, proceed] = world.createGate();
    const holder = await world.plan(act('crm/open', { by, until: gate }), act('crm/reserve', { name, by }));
    const other = await world.plan(act('crm/reserve', { name, by }));
    await holder.decide('approve');
    await world.waitForCall(by);
    await other.decide('approve');
    await world.waitForDeferral(other);
    proceed();
    await Promise.all([holder, other].map(expectCompletion));

    expect(world.describeCalls(by)).toEqual(['open default', `reserve ${name}`]);
  });
});
