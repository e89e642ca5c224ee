import { randomUUID } from 'node:crypto';
import { ApplicationFailure, asyncLocalStorage, type Context } from '@temporalio/activity';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runText } from '../../../src/cli/run/run-text.ts';
import { changeTurn } from '../../../src/policy/agent/workflow-turn.ts';
import { withEnoughTime } from '../../support/enough-time.ts';
import { until } from '../../support/until.ts';
import { postStatus, scale, tool } from './model.ts';
import { ANA, bundleAgent, World, type Run } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const readAgent = (run: Run) => world.mandate.store.agents.get(run.agentId);
const show = async (run: Run) => runText(await world.client.show(run.id));

/** Returns undefined if the machine was so slow that the turn timed out before it asked the model. */
async function firstPrompt(run: Run) {
  await until('the first request', async () => world.model.list(run.id)[0] ?? (await readAgent(run))?.error);
  return world.model.list(run.id)[0];
}

/** Moves the turn's deadline into the past, and returns the stage's error. */
async function timeOut(run: Run) {
  await world.mandate.store.agents.update(run.agentId, (changing) => {
    changing.agent = changeTurn(changing.agent, { clock: { deadlineMs: 0 } });
  });
  await world.mandate.client.workflow.getHandle(run.agentId).signal('goOn');
  return (await run.result()).error;
}

describe.concurrent('the timeout of a turn', () => {
  it('stops while a proposal is open, and continues afterwards', () =>
    withEnoughTime(async (seconds) => {
      const earliestDeadline = Date.now() + 2 * seconds * 1_000;
      const run = await world.start({ approval: ANA, agent: { timeoutSeconds: 2 * seconds } });
      (await firstPrompt(run))?.call(scale());
      const agent = await until('the deadline', async () => {
        const found = await readAgent(run);
        return (found?.error ?? found?.workflowTurn?.isParked) && found;
      });
      // A proposal that arrives after the deadline can still be accepted before the turn is closed.
      const [accepted] = await world.mandate.store.ledger.listEntries({ run: run.id, type: 'proposal.accepted' });
      if (accepted === undefined || Date.parse(accepted.time) >= earliestDeadline) return false;
      expect(agent).not.toHaveProperty('error');
      await run.decide('approve');

      expect(await run.result()).toMatchObject({
        status: 'failed',
        error: expect.stringContaining(`didn't finish within ${2 * seconds} seconds`),
      });
      expect(await run.effects()).toEqual(['scale']);
      return true;
    }));

  it('names the task queue that has no worker', async () => {
    const run = await world.start({ agent: { workflow: 'undeployed', timeoutSeconds: 1 } });

    expect(await run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('on the task queue nobody-polls'),
    });
  });

  it('quotes the exception of a failing workflow task', async () => {
    const run = await world.start({ agent: { workflow: 'misspelt' } });
    await until('the failure', async () => (await readAgent(run))?.workflowTurn?.stall === 'task_failing');

    expect(await timeOut(run)).toMatch(/didn't finish.*The workflow misspelt is failing: .*no such function/);
  });

  it('names an activity that never answered', async () => {
    const run = await world.start();
    await run.next();

    expect(await timeOut(run)).toContain('It was waiting for the activity askModel');
  });
});

describe.concurrent('a stuck workflow', () => {
  it('is shown at once, and deploying a worker or a fix rescues it', async () => {
    const run = await world.start({ agent: { workflow: 'deployedLater' } });
    await until('the missing worker', async () => (await show(run)).includes('No worker has picked up'));
    await until('the wait', async () => /^status +waiting\n +Waiting for the agent's worker/m.test(await show(run)));
    expect(await world.mandate.store.runs.listRuns({ limit: 1, only: 'waiting', search: run.id })).toHaveLength(1);
    const options = { taskQueue: `${world.taskQueue}-later`, maxCachedWorkflows: 0 };
    const stopBuggy = await world.startWorker(options);
    (await (await run.next()).step(scale())).reply({ end: 'bug', result: 'cart is undefined' });
    await until('the exception', async () => (await show(run)).includes('cart is undefined'));
    await stopBuggy();
    const code = (await bundleAgent()).code.replace("end === 'bug'", 'false');
    await world.startWorker({ ...options, workflowBundle: { code } });
    const rescued = await run.next();
    await until('the all-clear', async () => !(await show(run)).includes('cart is undefined'));
    rescued.finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(['scale']);
  });

  it("is shown if a sub-agent's model fails", async () => {
    const run = await world.start();
    (await (await run.next()).step(tool('delegate'))).response.writeHead(401).end();
    await until('the failure', async () => (await readAgent(run))?.workflowTurn?.stall === 'activity_failing');

    expect(await show(run)).toContain('The activity askModel failed and is being retried: The model answered 401');
  });
});

describe.concurrent("Mandate's activities", () => {
  it('record and execute everything once if they die after each write', async () => {
    const runId = randomUUID();
    const crashes = crashAfterEachWrite(runId);
    const run = await world.start({ runId, stage: { plan: { agent: true } } });
    (await run.next()).finish();
    const reports = [tool('error', 'Timeout', 'No metrics'), tool('confidence', 0.8), tool('output', 'notes', 'slow')];
    const next = await (await run.next()).step(...reports, tool('usage', { inputTokens: 90 }), scale(), scale());
    // An early or repeated signal only causes a check.
    await world.mandate.client.workflow.getHandle(run.agentId).signal('goOn');
    next.reply({ unawaited: [postStatus()], end: 'return', result: 'Done' });

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(next.results).toMatchObject(
      ['recorded', 'recorded', 'recorded', 'recorded', 'completed', 'completed'].map((outcome) => ({ outcome })),
    );
    expect(await run.effects()).toEqual(['scale', 'scale', 'post_status']);
    const events = (await run.entries('agent.event')).map(({ event }) => event as string);
    expect(events.filter((event) => !['stalled', 'continued'].includes(event)).sort()).toEqual([
      'confidence',
      'error',
      'message',
      'usage',
    ]);
    expect(await run.entries('output.recorded')).toMatchObject([{ name: 'notes' }, { name: 'result' }]);
    expect([...crashes].sort()).toEqual([
      'answerProposal',
      'checkTurn',
      'finishWorkflowAgent',
      'judgeEvent',
      'openTurn',
      'prepareWorkflowAgent',
    ]);
  });

  it('start an accepted action whose mandateEvent was terminated', async () => {
    const run = await world.start();
    const release = run.holdAcceptedProposals();
    (await run.next()).call(scale());
    await run.action('pending');
    await run.terminateEvent();
    release();
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(['scale']);
  });

  it("don't take parallel actions for duplicates if a check of the turn starts them", async () => {
    const run = await world.start();
    const release = run.holdAcceptedProposals();
    (await run.next()).call(scale(), scale());
    const { agents } = world.mandate.store;
    await until('both proposals', async () => (await agents.listAcceptedProposals(run.agentId)).length === 2);
    await world.mandate.client.workflow.getHandle(run.agentId).signal('goOn');
    await until('both effects', async () => (await run.effects()).length === 2);
    release();
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(['scale', 'scale']);
  });

  it("fail the stage if a restored database doesn't know the turn", async () => {
    const run = await world.start({ stage: { plan: { agent: true } } });
    const planning = await run.next();
    const backup = await readAgent(run);
    planning.finish();
    const executing = await run.next();
    await world.mandate.store.agents.update(run.agentId, (changing) => void (changing.agent = backup!));
    executing.call(scale());

    expect(await run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('a backup was restored'),
    });
    expect(await run.effects()).toEqual([]);
  });
});

/** Fails each activity after its first write about a run, then after its second, and so on. Returns their types. */
function crashAfterEachWrite(run: string): Set<string> {
  const { agents, ledger } = world.mandate.store;
  const crashed = new Set<string>();
  // Not the attempt's number, because an activity also fails in order to wait.
  const crashCounts = new Map<string, number>();
  const writes = new WeakMap<Context, number>();
  const wrap =
    <Args extends unknown[], Result>(write: (...args: Args) => Promise<Result>) =>
    async (...args: Args): Promise<Result> => {
      const result = await write(...args);
      const context = asyncLocalStorage.getStore();
      if (context === undefined || !JSON.stringify(args[0]).includes(`agent/${run}/`)) return result;
      const activity = `${context.info.workflowExecution?.runId}/${context.info.activityId}`;
      const count = (writes.get(context) ?? 0) + 1;
      writes.set(context, count);
      if (count <= (crashCounts.get(activity) ?? 0)) return result;
      crashCounts.set(activity, count);
      crashed.add(context.info.activityType);
      throw ApplicationFailure.create({ message: 'The worker died', nextRetryDelay: 1 });
    };
  agents.update = wrap(agents.update.bind(agents));
  agents.judgeProposalOnce = wrap(agents.judgeProposalOnce);
  ledger.append = wrap(ledger.append.bind(ledger));
  return crashed;
}
