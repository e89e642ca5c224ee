import { randomUUID } from 'node:crypto';
import { vi } from 'vitest';
import { checkWorkflowTurn } from '../../../src/activities/agent/workflow/check-turn.ts';
import type { ToolReadDeps } from '../../../src/activities/agent/workflow/reads.ts';
import { failIncompletePlan } from '../../../src/activities/plan/apply-plan.ts';
import { toReadingTurn } from '../../../src/activities/plan/plan-reads.ts';
import { createRecheckActivities, type RecheckActivities } from '../../../src/activities/plan/repeat-reads.ts';
import type { CalledRead } from '../../../src/contract/agent/reads.ts';
import type { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import type { TurnEnd } from '../../../src/contract/agent/workflow-turn.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { ToolObstacle, ToolServers } from '../../../src/kinds/tool-servers.ts';
import { assessRead } from '../../../src/policy/agent/read-health.ts';
import { toKeptRead } from '../../../src/policy/plan/kept-reads.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

export const KEEP = { type: 'keep_plan', reason: 'Only a counter has changed' };
export const CLEAR = { type: 'clear_plan' };
export const QUESTION = { type: 'finding', title: 'Is it still due?', category: 'question' };
export const GIVE_UP = { type: 'finding', title: 'The vendor is gone', category: 'unfinished' };
export const SEND_BACK = { verdict: 'reject', reason: 'Request changes: pay less' } as const;
export const WAITS = 'The plan waits.';

type Order = Parameters<RecheckActivities['repeatReads']>[0];

const TOOL = 'books/show';

/** A stateless server whose pages a test changes. Whole runs use a real one, in `integrations/mcp/runs`. */
function createBooks() {
  const pages = new Map<string, string | CalledRead | ToolObstacle>();
  const calls: string[] = [];
  function show(page: string): CalledRead | ToolObstacle {
    const content = pages.get(page) ?? 'status: open';
    return typeof content === 'string' ? { outcome: 'read', text: content } : content;
  }
  async function read(_tool: string, { page }: { page: string }) {
    calls.push(page);
    return show(page);
  }
  const session = { findObstacle: async () => undefined, read, leave: () => undefined };
  return { pages, calls, show, session, servers: { joinShared: async () => session } as unknown as ToolServers };
}

/** Payment runs with reads. An executor repeats the reads as soon as it's asked, unless `executor.isUp` is false. */
export async function openRechecks(location?: StoreLocation) {
  // Without a key, nothing else would prevent a second payment.
  const runs = await openPaymentRuns({ kind: { key: undefined }, ...(location && { location }) });
  const { store } = runs.desk;
  const books = createBooks();
  const readDeps: ToolReadDeps = {
    store,
    servers: books.servers,
    readTools: [
      {
        tool: TOOL,
        server: 'books',
        keepsResults: true,
        description: '',
        schema: {},
        restoreNames: (input) => input,
        validate: () => undefined,
      },
    ],
    actionRules: {
      ...runs.desk.workerDeps.actionRules!,
      judgeServerTool: (tool, input, loaded) => judgeTool({ tool, input }, loaded),
    },
  };
  const activities = createRecheckActivities(readDeps);
  const executor = {
    isUp: true,
    orders: [] as Order[],
    repeat: (order: Order) => runs.asActivity(() => activities.repeatReads(order)),
  };
  vi.spyOn(runs.client.activity, 'start').mockImplementation((async (
    _name: string,
    { args: [order] }: { args: [Order] },
  ) => {
    executor.orders.push(order);
    if (!executor.isUp) throw new Error(WAITS);
    await executor.repeat(order);
  }) as never);

  async function start(more: object = {}, { isOldRun = false } = {}) {
    const plan = { agent: true, exact: true, replan: true, approval: by('lea'), ...more };
    const input = isOldRun ? {} : { rechecksByDefault: true };
    const run = await runs.start({ stage: { plan, reads: ['books'] }, input });

    /** Stores a read of the open turn, as an executor does. */
    async function read(page: string, more: JsonObject = {}) {
      const call = { tool: TOOL, input: { page, ...more }, timeMs: Date.now() };
      const answer = books.show(page) as CalledRead;
      const kept = toKeptRead(
        { ...call, ...(assessRead(answer) === 'unserved' && { isUnserved: true }) },
        answer,
        true,
      );
      await store.keptReads.addToTurn(toReadingTurn(run.agentId, await run.readAgent()), randomUUID(), kept);
    }

    async function list(...amounts: number[]) {
      for (const amount of amounts) await run.add(invoice(amount));
      return run.submit();
    }

    /** Runs what may run, and returns the next turn unless the stage has ended. Rejects while the plan waits. */
    async function nextTurn(): Promise<TurnPacket | undefined> {
      await run.apply();
      const turn = await run.openTurn((await run.readAgent()).phase as 'PLAN' | 'EXECUTE');
      return 'packet' in turn ? turn.packet : undefined;
    }

    /** Ends the turn, and returns the agent's record as the stage would end with it. */
    async function endTurn(end: TurnEnd = { outcome: 'Finished.' }) {
      const { number } = (await run.readAgent()).workflowTurn!;
      const agent = await runs.asActivity(() => checkWorkflowTurn(run.agentId, number, end, runs.deps));
      if ('hasWorked' in agent && agent.hasWorked) await failIncompletePlan(run.agentId, agent, store);
      return run.readAgent();
    }

    /** Returns the reads and differences behind the plan that waits for a decision. */
    async function readEvidence() {
      const { requestId, action } = await run.readPlan();
      const { set } = action.payload['reads'] as { set: string };
      return store.keptReads.findSet({ requestId, name: set });
    }

    async function listEvents(name: string) {
      const entries = await store.ledger.listEntries({ run: run.runId, type: 'agent.event' });
      return entries.map(({ body }) => body).filter(({ event }) => event === name);
    }

    return { ...run, read, list, nextTurn, endTurn, readEvidence, listEvents };
  }

  return { ...runs, store, books, executor, start };
}

/** Returns a run whose plan has just been approved. It pays 1 and 2, and rests on the page `acme`. */
export async function approveRechecked(vote: object = {}, location?: StoreLocation) {
  const { start, ...runs } = await openRechecks(location);
  const run = await start();
  await run.read('acme');
  await run.list(1, 2);
  await run.vote('lea', { ...vote });
  return { ...runs, ...run };
}

/** The same, in the turn about the changed page. */
export async function reachRecheckTurn(...given: Parameters<typeof approveRechecked>) {
  const run = await approveRechecked(...given);
  run.books.pages.set('acme', 'status: disputed');
  return { ...run, turn: (await run.nextTurn())! };
}
