import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { buildDraftUpdate } from '../../../src/activities/approval/request-change.ts';
import { signalToContinue } from '../../../src/activities/run/continue-run.ts';
import { actionWorkflowId } from '../../../src/contract/ids.ts';
import { deferExecution } from '../../../src/policy/dispatch/draft-delays.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { until } from '../../support/until.ts';
import { ChatServer } from '../../workflows/model-calls/chat-server.ts';
import { scale } from '../../workflows/workflow-agent/model.ts';
import { ANA, World, type Run } from '../../workflows/workflow-agent/world.ts';

const chat = new ChatServer();
const world = new World();
let page: PageWorld;
let cookie: string;

beforeAll(async () => {
  await chat.listen();
  await world.open({ config: { model: { url: chat.url, name: 'small' } }, roles: ['worker', 'executor', 'models'] });
  await world.startWorker();
  page = new PageWorld(world.mandate.store, { mandate: world.client, operators: [{ id: 'olga' }] });
  await page.people('olga', 'eve');
  cookie = await page.signIn('olga');
});
afterEach(async () => {
  while ((await readHeld()) !== undefined) await order('start');
});
afterAll(async () => {
  chat.close();
  await world.close();
});

const order = (its: 'stop' | 'start') => world.client.orderAll({ order: its, by: 'olga', reason: 'a drill' });
const readHeld = async () => (await world.mandate.store.globalStops.getGlobalStop())?.still;
const read = async (path: string, as = cookie) => readUnfoldedText(await (await page.get(path, as)).text());
const readTurn = async (run: Run) => (await world.mandate.store.agents.get(run.agentId))?.workflowTurn;

/** Submits the form of the stop's page that has this button. */
async function press(label: string): Promise<void> {
  const forms = (await (await page.get('/stop', cookie)).text()).match(/<form.*?<\/form>/gs) ?? [];
  const form = forms.find((each) => each.includes(`>${label}</button>`));
  if (form === undefined) throw new Error(`The page has no button "${label}".`);
  const fields = [...form.matchAll(/name="(\w+)" value="([^"]*)"/g)].map(([, name, value]) => [name, value]);
  expect((await page.send('/stop', Object.fromEntries(fields), cookie)).status).toBe(303);
}

/** Waits until the run's action has been refused for a pause, more often than `before`. */
async function waitForHold(run: Run, before = 0) {
  const { draftId } = await run.action('approved');
  const draft = await until('the hold', async () => {
    const { draft: now } = (await run.state(draftId)) ?? {};
    return now?.deferred?.result === 'frozen' && now.waits > before && now;
  });
  return { draftId, waits: draft.waits };
}

/** Makes a held action look again only in an hour, as if the pause had been long. */
async function postpone(id: string): Promise<void> {
  const nowMs = Date.now();
  const deferral = { result: 'frozen', error: 'paused', retryInSeconds: 3_600 } as const;
  await until('the delay to last', async () => {
    await world.mandate.store.requests.updateRequest({ id, call: randomUUID(), nowMs }, (current) =>
      buildDraftUpdate(current!.state, nowMs, (draft) => deferExecution(draft, deferral, nowMs)),
    );
    await signalToContinue(actionWorkflowId(id), world.mandate.client.workflow);
    const { pendingActivities = [] } = (await world.mandate.client.workflow.getHandle(actionWorkflowId(id)).describe())
      .raw;
    return !pendingActivities?.some(({ activityType }) => activityType?.name === 'carryOut');
  });
}

it('executes only what people have approved at the second step, and holds agents until the third', async () => {
  const approved = await world.start({ approval: ANA });
  (await approved.next()).call(scale());
  await approved.request();
  const allowed = await world.start();
  const prompt = await allowed.next();
  const runId = randomUUID();
  const builtIn = await world.start({ runId, agent: { workflow: 'built-in', objective: `Look after ${runId}.` } });
  const firstCall = await chat.next(runId);

  await press('Stop everything now');
  prompt.call(scale());
  firstCall.call('look_around', {});
  await press('Reopen approvals');
  await approved.decide('approve');
  await waitForHold(approved);
  await press('Execute approved actions');
  await approved.action('completed');
  const secondStepMs = Date.now();
  await waitForHold(allowed, (await waitForHold(allowed)).waits);
  await until('a held model call', async () => ((await readTurn(builtIn))?.readWait?.seenAtMs ?? 0) > secondStepMs);

  expect(await approved.effects()).toHaveLength(1);
  expect(await allowed.effects()).toEqual([]);
  expect(chat.list(runId)).toHaveLength(1);
  expect(await read('/stop')).toContain('3 of 3 runs partly stopped');

  await press('Continue runs');
  (await chat.next(runId)).call('finish', { text: 'All is well.' });
  for (const run of [approved, allowed]) (await run.next()).finish();

  for (const run of [approved, allowed, builtIn]) expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await allowed.effects()).toHaveLength(1);
});

it('holds everything again from any step, and says on each page what is held', async () => {
  const run = await world.start({ approval: ANA });
  (await run.next()).call(scale());
  const requestId = await run.request();
  const approver = await page.signIn('eve');
  const expectSaid = async (sentences: RegExp): Promise<void> => {
    for (const path of ['/inbox', '/overview', '/runs', `/runs/${run.id}`, '/status', '/stop'])
      expect(await read(path)).toMatch(sentences);
    expect(await read('/inbox', approver)).toMatch(sentences);
  };

  await press('Stop everything now');
  await expectSaid(/Everything is stopped.*nobody can approve or reject/);
  await press('Reopen approvals');
  await expectSaid(/Actions and agents are stopped.*even approved ones.*Approvers can decide again/);
  await press('Stop everything again');
  await press('Reopen approvals');
  await press('Execute approved actions');
  await expectSaid(/Agents are stopped.*the actions and plans that they approve are executed/);
  expect(await read('/stop', approver)).not.toContain('Stop everything again');
  await press('Stop everything again');

  expect(await (await page.get('/ledger', cookie)).text()).toContain('let approved actions run again');
  expect(await readHeld()).toEqual(['decisions', 'effects', 'runs']);
  expect(await world.client.decide(requestId, { by: 'ana', verdict: 'approve' })).toMatchObject({ outcome: 'Frozen' });
  expect((await order('start')).message).toMatch(/^Actions and agents are stopped\..*"mandate stop-all"/);
  await run.decide('approve');
  await waitForHold(run);
  expect(await run.effects()).toEqual([]);
  await world.client.operate(run.id, { order: 'cancel', by: 'olga' });
});

it.each(['everything', 'run', 'agent', 'executors'] as const)(
  'continues at once when a long pause of the scope %s ends',
  async (scope) => {
    const run = await world.start();
    const prompt = await run.next();
    const targets = {
      everything: { scope: 'everything' },
      run: { scope: 'run', run: run.id },
      agent: { scope: 'agent', agent: 'oncall' },
      executors: { scope: 'executors' },
    } as const;
    const target = targets[scope];
    await world.client.pause(target, { by: 'olga' });
    prompt.call(scale());
    await postpone((await waitForHold(run, 1)).draftId);

    do await world.client.resume(target, { by: 'olga' });
    while ((await readHeld()) !== undefined);
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toHaveLength(1);
  },
);
