import type { EventAnswer } from '../../contract/agent/workflow-protocol.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { claimEvent, isTurnOpen } from '../../policy/agent/workflow-turn.ts';
import { QUESTION, UNFINISHED } from '../../policy/approval/finding-text.ts';
import { TOO_LATE } from '../../policy/plan/answers.ts';
import { isRechecking, withdrawApprovedPlan } from '../../policy/plan/recheck.ts';
import { keepPlan, NO_PLAN_LEFT } from '../../policy/plan/recheck-turn.ts';
import { mayReplan } from '../../policy/plan/replan.ts';
import type { Store } from '../../store/open.ts';
import { isRecord } from '../../values/own-value.ts';
import type { WorkflowEvent } from '../agent/workflow/read-event.ts';
import type { IdentifiedSender } from '../agent/workflow/sender.ts';
import { withdrawOpenStep } from './withdraw-step.ts';

const HARMLESS: readonly unknown[] = ['keep_plan', 'usage', 'heartbeat', 'output', 'confidence', 'error'];

interface Answered {
  readonly answer: EventAnswer;
  readonly agent: AgentRecord;
}

export async function recordKeeping(
  sender: IdentifiedSender,
  reason: string,
  { agents }: Pick<Store, 'agents'>,
): Promise<Answered> {
  let answer = TOO_LATE;
  const agent = await agents.update(sender.id, (changing) => void (answer = keepPlan(changing, sender, reason)));
  return { answer, agent };
}

/**
 * Withdraws the approved plan if an event of its recheck goes against it. `event` is missing if `given` was malformed.
 * Returns an answer if the event needs no further handling. Safe to repeat.
 */
export async function withdrawForEvent(
  { given, event }: { readonly given: unknown; readonly event: WorkflowEvent | undefined },
  { id, turnNumber, eventKey }: IdentifiedSender,
  before: AgentRecord,
  store: Pick<Store, 'agents' | 'requests'>,
): Promise<Answered | undefined> {
  if (!isRechecking(before) || !(event ? goesAgainstPlan(event) : mayGoAgainstPlan(given))) return undefined;
  const isRefused = (event?.type === 'proposal' || event?.type === 'proposals') && !mayReplan(before);
  const agent = await store.agents.update(id, (changing) => {
    if (isTurnOpen(changing.agent, turnNumber)) withdrawApprovedPlan(changing);
    if (isRefused) claimEvent(changing, turnNumber, eventKey);
  });
  await withdrawOpenStep(agent, store);
  return isRefused ? { answer: isTurnOpen(agent, turnNumber) ? NO_PLAN_LEFT : TOO_LATE, agent } : undefined;
}

/** Even an attempt that is refused shows that the agent wants something else. */
function goesAgainstPlan(event: WorkflowEvent): boolean {
  if (event.type === 'proposal' || event.type === 'proposals' || event.type === 'clear_plan') return true;
  return event.type === 'finding' && (event.category === QUESTION || event.category === UNFINISHED);
}

/** A malformed event may be such an attempt, unless its type rules that out. */
function mayGoAgainstPlan(given: unknown): boolean {
  return !(isRecord(given) && HARMLESS.includes(given['type']));
}
