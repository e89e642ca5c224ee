import type { EventAnswer } from '../../contract/agent/workflow-protocol.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { admitEvents, changeTurn, claimEvent, isTurnOpen } from '../../policy/agent/workflow-turn.ts';
import { confirmClearing, NOTHING_TO_CLEAR, TOO_LATE } from '../../policy/plan/answers.ts';
import { clearList, mayClearList } from '../../policy/plan/clearing.ts';
import { listRemainingSteps } from '../../policy/plan/progress.ts';
import { isRechecking } from '../../policy/plan/recheck.ts';
import { EMPTY_LIST } from '../../policy/plan/turn-list.ts';
import type { Store } from '../../store/open.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import type { IdentifiedSender } from '../agent/workflow/sender.ts';

/** Empties a turn's list. A repeated event gets the same answer, and leaves the steps that were added since. */
export async function recordClearing(
  { id, turnNumber, eventKey, numbering: sender, historyEventId }: IdentifiedSender,
  before: AgentRecord,
  store: Pick<Store, 'agents' | 'turnLists'>,
): Promise<{ readonly answer: EventAnswer; readonly agent: AgentRecord }> {
  const approved = isRechecking(before) ? listRemainingSteps(await store.agents.withSteps(before)) : [];
  const { result: removed, agent } = await store.turnLists.use(id, async (changing, rows) => {
    if (!isTurnOpen(changing.agent, turnNumber)) return undefined;
    if (!mayClearList(changing.agent)) return void claimEvent(changing, turnNumber, eventKey);
    const known = await rows.findEvent(eventKey);
    if (known !== undefined || !admitEvents(changing, 1)) return known?.removed;

    const { list: totals = EMPTY_LIST, clearings = [] } = changing.agent.workflowTurn ?? {};
    const list = await rows.load({ ...totals, events: totals.events + 1 });
    const withdrawn = clearings.length === 0 ? approved : [];
    const titles = clearList(changing, list, { eventKey, sender, historyEventId }, withdrawn);
    changing.agent = changeTurn(changing.agent, { list: list.totals });
    await rows.save(list);
    await rows.addEvent(eventKey, { earlierClearings: clearings.length, removed: titles });
    return titles;
  });

  if (!isTurnOpen(agent, turnNumber)) return { answer: TOO_LATE, agent };
  if (removed === undefined) return { answer: NOTHING_TO_CLEAR, agent };
  const lacksCall = agent.workflowTurn?.overflow?.limit === 'cleared';
  return { answer: confirmClearing(redactSecretsIn(removed), lacksCall, isRechecking(agent)), agent };
}
