import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../../src/contract/agent/exact-plan.ts';
import { runWorkflowId } from '../../../../src/contract/ids.ts';
import { PageWorld } from '../../../support/page-world.ts';
import { isGone } from '../../../support/processes.ts';
import { until } from '../../../support/until.ts';
import { ANA, type Run } from '../../../workflows/workflow-agent/world.ts';
import { act, CrmWorld, show, someone } from './crm-world.ts';
import { CRM_COMMAND, RemoteCrm } from './crm.ts';

const world = new CrmWorld();
const [remote, sessionless] = [new RemoteCrm(), new RemoteCrm()];
beforeAll(async () => {
  sessionless.issuesSessions = false;
  await Promise.all([remote.listen(), sessionless.listen()]);
  const servers = {
    crm: { command: CRM_COMMAND },
    plain: { command: CRM_COMMAND, stateless: true },
    web: { url: remote.url },
    api: { url: sessionless.url },
  };
  await world.openCrm(servers, [remote, sessionless]);
});
afterAll(async () => {
  await world.close();
  for (const each of [remote, sessionless]) each.close();
});

async function endSession(session: string): Promise<void> {
  if (remote.sessions.delete(session)) return;
  process.kill(Number(session), 'SIGKILL');
  await waitForEnd(session);
}

function waitForEnd(session: string) {
  return until("the session's end", () =>
    /^\d+$/.test(session) ? isGone(Number(session)) : !remote.sessions.has(session),
  );
}

/** Approves a plan, and returns between its steps "open" and "close", while a step on another server runs. */
async function startBetweenSteps(server: string, by: string) {
  const [gate, proceed] = world.createGate();
  const pause = act('plain/open', { by: `${by} waits`, until: gate });
  const run = await world.plan(act(`${server}/open`, { name: by, by }), pause, act(`${server}/close`, { by }));
  await run.decide('approve');
  await world.waitForCall(`${by} waits`);
  return { run, proceed, session: (await world.waitForCall(by)).session };
}

/** The end of a later session shows that the executor has looked for sessions to close. */
async function waitForClosing(): Promise<void> {
  const by = someone();
  (await (await (await world.startRun()).next()).step(show('crm', { by }))).finish();
  await waitForEnd(world.listCalls(by)[0]!.session);
}

async function finish(run: Run) {
  (await run.next()).finish();
  return run.result();
}

const listCodes = async (run: Run) =>
  (await world.listActions(run)).map((each) => each.errorCause?.code ?? each.status);

describe.concurrent.each(['crm', 'web'])('the server %s, which remembers its customer,', (server) => {
  it('has a session for each plan, which ends with it', async () => {
    const names = [someone(), someone()];
    const plans = await Promise.all(names.map((name) => startBetweenSteps(server, name)));
    for (const { proceed } of plans) proceed();

    for (const [index, { run, session }] of plans.entries()) {
      const name = names[index]!;
      const next = await run.next();
      expect(world.describeCalls(name)).toEqual([`open ${name}`, `close ${name}`]);
      await waitForEnd(session);
      next.finish();
      expect(await run.result()).toMatchObject({ status: 'completed' });
    }
  });

  it("has a session for each turn's reads, which a waiting plan doesn't hold or get", async () => {
    const [by, other] = [someone(), someone()];
    const [run, otherRun] = await Promise.all([world.startRun(), world.startRun()]);
    const opened = await (await run.next()).step(show(server, { name: by, by }));
    await (await otherRun.next()).step(show(server, { name: other, by: other }));
    const shown = await opened.step(show(server, { by }));
    (await shown.step(act(`${server}/close`, { by }))).finish();
    await run.request();
    await waitForEnd(world.listCalls(by)[0]!.session);
    await run.decide('approve');
    await finish(run);

    const reads = [`show ${by}`, `show ${by}`];
    expect(world.describeCalls(by)).toEqual([...reads, ...reads, 'close default']);
    expect(opened.turn.prompt).toContain('No session on crm, web, api carries over');
  });

  it('gets no step after its session is lost, and the agent plans both steps again', async () => {
    const by = someone();
    const { run, proceed, session } = await startBetweenSteps(server, by);
    await endSession(session);
    proceed();
    const replanning = await run.next();

    expect(await listCodes(run)).toEqual(['completed', 'completed', 'session_lost']);
    expect(replanning.turn.prompt).toMatch(/session with the MCP server \w+ has ended/);
    expect(replanning.turn.prompt).not.toContain('stateless');
    expect(JSON.stringify(await run.entries('agent.event'))).toMatch(/plan_stopped.*stateless: true/);
    const listed = await replanning.step(act(`${server}/open`, { name: by, by }), act(`${server}/close`, { by }));
    expect(JSON.stringify(listed.results[0])).toContain('has already run in an earlier plan');
    listed.finish();
    const planId = await run.request();
    const [open, close] = readExactPlan((await world.client.request(planId)).action)!.steps;
    expect(open).toMatchObject({ session: server, asks: { code: 'ran_before' } });
    expect(open?.warnings[0]?.text).toContain('Identical to');
    expect(close?.asks).toBeUndefined();
    expect(close?.lacksEarlierSteps).toBeUndefined();

    await run.decide('approve');
    await run.request(planId);
    expect(world.describeCalls(by)).toEqual([`open ${by}`]);
    await run.decide('approve');
    expect(await finish(run)).toMatchObject({ error: undefined });
    expect(world.describeCalls(by)).toEqual([`open ${by}`, `open ${by}`, `close ${by}`]);
  });

  it('tells the agent that its reading session was lost, and then opens another', async () => {
    const by = someone();
    const run = await world.startRun();
    const opened = await (await run.next()).step(show(server, { name: by, by }));
    await endSession(world.listCalls(by)[0]!.session);
    const told = await opened.step(show(server, { by }), show(server, { by }));
    await told.step(show(server, { by }));

    for (const result of told.results) expect(JSON.stringify(result)).toContain('Your session with the MCP server');
    expect(world.describeCalls(by)).toEqual([`show ${by}`, 'show default']);
  });

  it("runs an action outside a plan in its turn's session, or not at all", async () => {
    const by = someone();
    const run = await world.startRun({ hasPlan: false, approval: ANA });
    const opened = await (await run.next()).step(show(server, { name: by, by }));
    const closing = opened.step(act(`${server}/close`, { by }));
    await run.request();
    await endSession(world.listCalls(by)[0]!.session);
    await run.decide('approve');
    const reopened = await (await closing).step(show(server, { name: by, by }));
    const closingAgain = reopened.step(act(`${server}/close`, { by }));
    await run.decide('approve');
    await closingAgain;

    expect(await listCodes(run)).toEqual(['session_lost', 'completed']);
    expect(world.describeCalls(by)).toEqual([`show ${by}`, `show ${by}`, `close ${by}`]);
  });
});

describe.concurrent('a session', () => {
  it.each([
    ['read', (by: string) => show('crm', { by })],
    ['action', (by: string) => act('crm/select', { by })],
  ])("isn't replaced for an action that was proposed together with the %s that found it lost", async (_, first) => {
    const by = someone();
    const run = await world.startRun({ hasPlan: false });
    const opened = await (await run.next()).step(show('crm', { name: by, by }));
    await endSession(world.listCalls(by)[0]!.session);
    const { agents } = world.mandate.store;
    const { judgeProposalOnce } = agents;
    agents.judgeProposalOnce = async (id, proposal, ...rest) => {
      if (id === run.agentId && proposal.action.kind === 'crm/close')
        await until('the loss', async () => (await agents.get(id))?.sessions?.losses);
      return judgeProposalOnce(id, proposal, ...rest);
    };
    await opened.step(first(by), act('crm/close', { by }));

    expect((await listCodes(run)).at(-1)).toBe('session_lost');
    expect(world.describeCalls(by)).toEqual([`show ${by}`]);
  });

  it('lets a turn start over after a loss that only showed when its action was sent', async () => {
    const by = someone();
    const run = await world.startRun({ hasPlan: false });
    const opened = await (await run.next()).step(show('web', { name: by, by }));
    const { session } = world.listCalls(by)[0]!;
    remote.refuse = ({ params }) => {
      if (params?.arguments?.by === by) remote.sessions.delete(session);
      return undefined;
    };
    await (await opened.step(act('web/close', { by }))).step(act('web/open', { name: by, by }));

    expect(await listCodes(run)).toEqual(['session_lost', 'completed']);
  });

  it('stays open for an action that is approved after its turn has returned', async () => {
    const by = someone();
    const run = await world.startRun({ hasPlan: false, approval: ANA });
    (await (await run.next()).step(show('crm', { name: by, by }))).reply({ unawaited: [act('crm/close', { by })] });
    await run.request();
    (await run.next()).finish();
    await until("the turn's end", async () => (await world.mandate.store.agents.get(run.agentId))?.hasWorked);
    await waitForClosing();
    await run.decide('approve');
    await run.result();

    expect(world.describeCalls(by)).toEqual([`show ${by}`, `close ${by}`]);
  });

  it("tells the agent and the approver if a plan can't repeat the keyed step that selected its customer", async () => {
    const by = someone();
    const run = await world.plan(act('crm/reserve', { name: by, by }));
    await run.decide('approve');
    const listed = await (await run.next()).step(act('crm/reserve', { name: by, by }), act('crm/close', { by }));
    listed.finish();
    const page = new PageWorld(world.mandate.store);
    await page.people('ana');
    const response = await page.get(`/requests/${await run.request()}`, await page.signIn('ana'));

    expect(JSON.stringify(listed.results[0])).toContain('without anything that this call opened or selected');
    expect(await response.text()).toContain('This plan starts a new session on crm');
  });

  it.each(['plain', 'api'])(
    "isn't needed on %s, where a new turn gets an identical action's outcome",
    async (server) => {
      const by = someone();
      const run = await world.startRun({ hasPlan: false });
      const first = await (await run.next()).step(act(`${server}/open`, { by }));
      await world.client.operate(run.id, { order: 'redirect', by: 'olga', adjustments: 'Go on.' });
      first.finish();
      const second = await run.nextInTurn(2);
      const { results } = await second.step(act(`${server}/open`, { by }));

      expect(results).toMatchObject([{ outcome: 'completed' }]);
      expect(world.listCalls(by)).toHaveLength(1);
      expect(second.turn.prompt).not.toMatch(new RegExp(`No session on .*${server}`));
    },
  );

  it('needs only one decision for a plan that repeats a repeatable step', async () => {
    const by = someone();
    const run = await world.plan(act('crm/select', { name: by, by }));
    await run.decide('approve');
    (await (await run.next()).step(act('crm/select', { name: by, by }), act('crm/close', { by }))).finish();
    await run.decide('approve');
    await finish(run);

    expect(world.describeCalls(by)).toEqual([`select ${by}`, `select ${by}`, `close ${by}`]);
  });

  it.each([
    ['has a key', 'crm/reserve'],
    ['is on a stateless server', 'plain/open'],
    ['is on a server without session IDs', 'api/open'],
  ])("doesn't let a completed step be listed again if it %s", async (_, kind) => {
    const by = someone();
    const run = await world.plan(act(kind, { name: by, by }));
    await run.decide('approve');
    const { results } = await (await run.next()).step(act(kind, { name: by, by }));

    expect(JSON.stringify(results)).toContain('Already done');
  });

  it('gets no later step if an earlier one was passed over for its key', async () => {
    const [name, by] = [someone(), someone()];
    const first = await world.plan(act('crm/reserve', { name }));
    const second = await world.plan(act('crm/reserve', { name }), act('plain/open', { by }), act('crm/close', { by }));
    await first.decide('approve');
    await finish(first);
    await second.decide('approve');
    await second.next();

    expect(await listCodes(second)).toEqual(['already_done', 'completed', 'session_lost']);
    expect(world.listCalls(by).map(({ tool }) => tool)).toEqual(['open']);
  });

  it('follows the last ticked step', async () => {
    const by = someone();
    const steps = [
      act('crm/open', { name: by, by }),
      act('crm/select', { name: 'other', by }),
      act('crm/close', { by }),
    ];
    const run = await world.plan(...steps);
    await run.decide('approve', { edits: { skip: [2] } });
    await finish(run);

    expect(world.describeCalls(by)).toEqual([`open ${by}`, `close ${by}`]);
  });

  it("isn't opened for a paused plan, whose first step starts after the pause", async () => {
    const by = someone();
    const [gate, proceed] = world.createGate();
    const run = await world.plan(act('plain/open', { by, until: gate }), act('crm/close', { by }));
    await run.decide('approve');
    await world.waitForCall(by);
    await world.client.operate(run.id, { order: 'pause', by: 'olga' });
    proceed();
    await world.waitForDeferral(run);

    expect((await world.mandate.store.agents.get(run.agentId))?.sessions).toBeUndefined();
    await world.client.operate(run.id, { order: 'resume', by: 'olga' });
    expect(await finish(run)).toMatchObject({ status: 'completed' });
  });

  it("stays open after its run has ended, until an action's answer has arrived", async ({ onTestFinished }) => {
    const by = someone();
    const [gate, proceed] = world.createGate();
    const run = await world.plan(act('crm/close', { by, until: gate }));
    await run.decide('approve');
    onTestFinished(proceed);
    const { session } = await world.waitForCall(by);
    await world.mandate.client.workflow.getHandle(runWorkflowId(run.id)).cancel();
    await until("the agent's end", async () => (await world.mandate.store.agents.get(run.agentId))?.error);
    await waitForClosing();
    proceed();

    expect(await run.action('completed')).toMatchObject({ status: 'completed' });
    await waitForEnd(session);
  });

  it("doesn't pass off an earlier plan's step as done in a turn's session", async () => {
    const by = someone();
    const actions = ['crm/open', 'crm/close'].map((kind) => ({ kind, approval: 'rules' as const }));
    const run = await world.start({ stage: { actions, plan: { agent: true, exact: true, approval: ANA } } });
    (await (await run.next()).step(act('crm/open', { name: by, by }))).finish();
    await run.decide('approve');
    const opening = (await run.next()).step(act('crm/open', { name: by, by }));
    await run.decide('approve');
    const closing = (await opening).step(act('crm/close', { by }));
    await run.decide('approve');
    await closing;

    expect(world.describeCalls(by)).toEqual([`open ${by}`, `open ${by}`, `close ${by}`]);
  });
});

describe('after a restart of the executor', () => {
  it.each([
    ['crm', 'session_lost'],
    ['web', 'session_lost'],
    ['plain', 'completed'],
    ['api', 'completed'],
  ])("a plan's next step on %s is %s", async (server, outcome) => {
    const { run, proceed } = await startBetweenSteps(server, someone());
    const stopped = world.mandate.rest(['executor']);
    proceed();
    await stopped;
    await world.mandate.work(['executor']);
    await run.next();

    expect((await listCodes(run)).at(-1)).toBe(outcome);
  });

  it('the ledger is intact', async () => {
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});
