import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildDraftUpdate } from '../../src/activities/approval/request-change.ts';
import { listOutages } from '../../src/cli/operations/outages.ts';
import { checkWaitingWork } from '../../src/cli/setup/doctor-waits.ts';
import { getHealth } from '../../src/display/operations/health.ts';
import { awaitWorker } from '../../src/policy/dispatch/draft-delays.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { executeAction } from '../support/executed-action.ts';
import { PageWorld } from '../support/page-world.ts';
import { stallAgent } from '../support/stalled-agent.ts';
import { readUnfoldedText } from '../support/unfolded-text.ts';
import { until } from '../support/until.ts';
import { ChatServer } from '../workflows/model-calls/chat-server.ts';
import { World, type Run } from '../workflows/workflow-agent/world.ts';

const NORMAL = 'Everything is running normally';
const PLAIN = 'A technical problem may delay runs, decisions and approved actions. Ask olga to check Mandate.';

async function read(page: PageWorld, path: string, person = 'olga'): Promise<string> {
  return readUnfoldedText(await (await page.get(path, await page.signIn(person))).text());
}

describe("a team's server without the roles agents and models", () => {
  const chat = new ChatServer();
  const world = new World();
  let page: PageWorld;

  beforeAll(async () => {
    await chat.listen();
    await world.open({ config: { model: { url: chat.url, name: 'small' } } });
    const { store, client, namespace } = world.mandate;
    page = new PageWorld(store, {
      operators: [{ id: 'olga' }],
      temporal: { connection: client.connection, namespace },
    });
    // The test's pipelines are requested by gus. Eve has nothing to do with them.
    await page.people('olga', 'gus', 'eve');
  });
  afterAll(async () => {
    chat.close();
    await world.close();
  });

  /** Waits until the overview shows a problem, and expects the status page and `mandate status` to say the same. */
  async function expectProblem(problem: RegExp): Promise<void> {
    await until('the problem', async () => problem.test(await read(page, '/overview')));
    const facts = { page: undefined, globalStop: undefined, work: await world.client.healthFacts() };

    expect(await read(page, '/overview')).not.toContain(NORMAL);
    expect(await read(page, '/status')).toMatch(problem);
    expect(await listOutages(world.mandate.config, facts)).toMatchObject([{ detail: expect.stringMatching(problem) }]);
  }

  async function revoke(run: Run): Promise<void> {
    await world.client.operate(run.id, { order: 'revoke', by: 'olga' });
    await run.result();
  }

  it('is healthy, for operators and for approvers', async () => {
    await until('the executor', async () => (await world.client.healthFacts()).running.executor);
    const status = await read(page, '/status');

    expect(status).toContain('Model workers');
    expect(await (await page.get('/status', await page.signIn('olga'))).text()).not.toContain('is-failed');
    expect(await read(page, '/status', 'eve')).toContain('Mandate has no technical problem');
    expect(await read(page, '/overview', 'eve')).toContain(NORMAL);
  });

  it("reports the agent's own worker while a run needs it, and only in plain words to the run's people", async () => {
    const run = await world.start({ agent: { workflow: 'undeployed' } });

    await expectProblem(/1 agent can't continue, because no worker is running the workflow undeployed/);
    expect(await checkWaitingWork(world.mandate.config)).toMatchObject([{ check: 'waiting agents', status: 'warn' }]);
    for (const path of ['/overview', '/status']) {
      expect(await read(page, path, 'gus')).toContain(PLAIN);
      expect(await read(page, path, 'gus')).not.toContain('undeployed');
      expect(await read(page, path, 'eve')).not.toMatch(/undeployed|technical problem may/);
    }

    await revoke(run);
    expect((await world.client.healthFacts()).blocked).toEqual([]);
  });

  it('reports the role models once an agent calls its model, and the executor while that agent works', async () => {
    const runId = randomUUID();
    const run = await world.start({ runId, agent: { workflow: 'built-in', objective: `Look after ${runId}.` } });
    await expectProblem(/no worker with the role models is running/i);
    expect(await read(page, '/status')).toMatch(/Model workers (None running|Not responding) /);

    await world.mandate.work(['models']);
    const call = await chat.next(runId);
    await until('the recovery', async () => (await read(page, '/overview')).includes(NORMAL));
    await world.mandate.rest(['executor']);
    await expectProblem(/no executor is running/i);

    call.call('finish', { text: 'All is well.' });
    await run.result();
    expect(await read(page, '/overview')).toContain(NORMAL);
  });
});

describeOnEachDatabase('the health', (fresh) => {
  it('names the MCP server that holds a plan or its steps', async () => {
    const store = await openFresh(fresh);
    const nowMs = Date.now();
    const reason = 'The MCP server "bank" cannot be reached.';
    await stallAgent(store, { stall: 'recheck_waiting' });
    for (const _step of [1, 2]) {
      const id = await executeAction(store, {}, { proposed: new Date(nowMs).toISOString() });
      await store.requests.updateRequest({ id, call: 'defer', nowMs }, (current) =>
        buildDraftUpdate(current!.state, nowMs, (draft) => awaitWorker(draft, reason, nowMs)),
      );
    }

    const { problems } = getHealth(await store.health.readFacts(nowMs));

    expect(problems.map(({ detail }) => detail)).toEqual([
      expect.stringMatching(/^no executor is running/),
      "1 plan can't start until the agent's reads have been repeated",
      `2 approved actions can't start. The MCP server "bank" cannot be reached`,
    ]);
  });

  it('misses no executor while an operator has stopped them, and takes a pause for no outage', async () => {
    const store = await openFresh(fresh);
    const time = new Date().toISOString();
    await stallAgent(store, { stall: 'read_paused' });
    await store.pauses.pause({ scope: 'executors' }, { by: 'olga', reason: 'an upgrade', time });

    expect(getHealth(await store.health.readFacts(Date.now())).problems).toEqual([]);
  });
});
