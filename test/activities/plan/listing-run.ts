import { handleWorkflowEvent } from '../../../src/activities/agent/workflow/events.ts';
import type { Action } from '../../../src/contract/action.ts';
import type { ProposalsAnswer } from '../../../src/contract/agent/proposals-event.ts';
import type { LedgerEntryType } from '../../../src/contract/ledger.ts';
import { changeTurn } from '../../../src/policy/agent/workflow-turn.ts';
import { MAX_STEPS } from '../../../src/policy/plan/limits.ts';
import { EMPTY_LIST } from '../../../src/policy/plan/turn-list.ts';
import { openPaymentRuns } from './payment-run.ts';

export type Call = Action | readonly [action: Action, item: string];

interface Sending {
  readonly sender?: string;
  /** Sends one call as an event of the type `proposal`. */
  readonly isSingle?: boolean;
  /** Set if the workflow didn't wait between its last event and this one. */
  readonly isParallel?: boolean;
}

/** A payment run with `replan`, whose events a test makes in one order, and can deliver in another. */
export async function startListing(
  { replan = true, item }: { readonly replan?: boolean; readonly item?: string } = {},
  options: Parameters<typeof openPaymentRuns>[0] = {},
) {
  const runs = await openPaymentRuns(options);
  const { store } = runs.desk;
  const run = await runs.start({ replan, item });
  let [proposals, history] = [0, 0];

  function prepareEvent(event: object, { sender: numbering = 'turn', isParallel }: Sending = {}) {
    const historyEventId = (history += isParallel ? 1 : 100);
    const origin = { numbering, historyEventId, eventKey: `event-${historyEventId}`, lineage: [], eventWorkflowId: '' };
    return async () => {
      const sender = { ...origin, id: run.agentId, turnNumber: (await run.readAgent()).workflowTurn!.number };
      return (await runs.asActivity(() => handleWorkflowEvent(event, sender, runs.deps))) as ProposalsAnswer;
    };
  }

  function prepare(calls: readonly Call[], sending: Sending = {}) {
    const listed = calls.map((call) => {
      const [action, item] = 'kind' in call ? [call] : call;
      return {
        id: String((proposals += 1)),
        action,
        seen: [JSON.stringify(action).slice(0, 1_000)],
        ...(item && { item }),
      };
    });
    const event = sending.isSingle ? { type: 'proposal', ...listed[0] } : { type: 'proposals', proposals: listed };
    const send = prepareEvent(event, sending);
    return { send: () => send().then((answer) => answer.answers ?? [answer]) };
  }

  return {
    ...runs,
    ...run,
    prepare,
    reply: (calls: readonly Call[]) => prepare(calls).send(),
    clear: () => prepareEvent({ type: 'clear_plan' })(),
    /** Counts as many steps as the list needs to be almost full. */
    leaveRoomFor: (steps: number) =>
      store.agents.update(run.agentId, (changing) => {
        const list = { ...EMPTY_LIST, ...changing.agent.workflowTurn?.list, steps: MAX_STEPS - steps };
        changing.agent = changeTurn(changing.agent, { list });
      }),
    submitAmounts: async () => (await run.submit()).steps.map(({ action }) => action.payload['amount']),
    entries: async (type: LedgerEntryType) =>
      (await store.ledger.listEntries({ run: run.runId, type })).map(({ body }) => body),
  };
}
