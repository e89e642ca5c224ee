import type { EventAnswer } from '../../contract/agent/workflow-protocol.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { claimEvent, isTurnOpen } from '../../policy/agent/workflow-turn.ts';
import { confirmClearing, NOTHING_TO_CLEAR } from '../../policy/plan/answers.ts';
import { clearList, mayClearList } from '../../policy/plan/clearing.ts';
import { isRechecking } from '../../policy/plan/recheck.ts';
import type { Store } from '../../store/open.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import type { IdentifiedSender } from '../agent/workflow/sender.ts';
import { TOO_LATE } from './record-step.ts';

/** Empties a turn's list. A repeated event gets the same answer, and leaves the steps that were added since. */
export async function recordClearing(
  { id, turnNumber, eventKey, numbering, historyEventId }: IdentifiedSender,
  { agents }: Pick<Store, 'agents'>,
): Promise<{ readonly answer: EventAnswer; readonly agent: AgentRecord }> {
  const agent = await agents.update(id, (changing) => {
    if (claimEvent(changing, turnNumber, eventKey) && mayClearList(changing.agent))
      clearList(changing, { eventKey, sender: numbering, historyEventId });
  });
  if (!isTurnOpen(agent, turnNumber)) return { answer: TOO_LATE, agent };
  const { clearings, overflow } = agent.workflowTurn ?? {};
  const clearing = clearings?.find((each) => each.eventKey === eventKey);
  if (clearing === undefined) return { answer: NOTHING_TO_CLEAR, agent };
  return {
    answer: confirmClearing(redactSecretsIn(clearing.removed), overflow?.limit === 'cleared', isRechecking(agent)),
    agent,
  };
}
