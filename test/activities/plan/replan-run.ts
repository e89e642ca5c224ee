import { randomUUID } from 'node:crypto';
import type { Action } from '../../../src/contract/action.ts';
import type { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import { checkWorkflowTurn } from '../../../src/activities/agent/workflow/check-turn.ts';
import { failIncompletePlan } from '../../../src/activities/plan/apply-plan.ts';
import { readAppliedPlans } from '../../../src/activities/run/read-plans.ts';
import { openPaymentRuns } from './payment-run.ts';

type Runs = Awaited<ReturnType<typeof openPaymentRuns>>;

/** A payment run with `replan`. Its kind has no key, which would prevent a second payment by itself. */
export async function startReplanning(setup: Parameters<Runs['start']>[0] = {}, kind: object = {}) {
  const runs = await openPaymentRuns({ kind: { key: undefined, ...kind } });
  const { store } = runs.desk;
  const run = await runs.start({ replan: true, ...setup });

  async function list(actions: readonly Action[]) {
    for (const action of actions) await run.add(action);
    return run.submit();
  }

  /** Runs what has been approved, and begins the next turn. */
  async function nextTurn(): Promise<TurnPacket> {
    await run.apply();
    const turn = await run.openTurn((await run.readAgent()).phase as 'PLAN' | 'EXECUTE');
    if (!('packet' in turn)) throw new Error(`The agent got no turn: ${(await run.readAgent()).error}`);
    return turn.packet;
  }

  return {
    ...runs,
    ...run,
    list,
    nextTurn,
    /** Has Lea approve a list, and returns the turn after it. */
    async carryOut(actions: readonly Action[], vote: Parameters<typeof run.vote>[1] = {}) {
      await list(actions);
      await run.vote('lea', vote);
      return nextTurn();
    },
    /** Ends the turn, and returns the agent's record as the stage would end with it. */
    async endTurn(outcome: unknown = 'Finished.') {
      const { number } = (await run.readAgent()).workflowTurn!;
      const agent = await runs.asActivity(() => checkWorkflowTurn(run.agentId, number, { outcome }, runs.deps));
      if ('hasWorked' in agent && agent.hasWorked) await failIncompletePlan(run.agentId, agent, store);
      return run.readAgent();
    },
    async redirect(adjustments: string) {
      const body = { stage: 'pay', plan: randomUUID(), by: ['olga'], reason: 'A new order', adjustments };
      const entry = { entryId: body.plan, run: run.runId, agent: 'clerk', time: new Date().toISOString(), body };
      await store.ledger.append([{ ...entry, type: 'plan.clarified' }]);
    },
    readPlans: async () => (await readAppliedPlans(run.runId, store, Infinity)) ?? [],
    /** Lets the bank decline the payment with this number, counted from now. */
    decline(number: number) {
      const paid = Array.from({ length: number - 1 }, () => () => ({ happened: { transfer: 'T-77' } }));
      runs.bank.results.push(...paid, () => ({ failed: 'The account is closed' }));
    },
  };
}
