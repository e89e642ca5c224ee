import type { AgentLifecycle } from '../agent/agent-lifecycle.ts';
import type { ListHead, StepList } from './state.ts';

/** `id` must be new, because the steps of a saved list never change. */
export function saveList(changing: AgentLifecycle, id: string, given: StepList): ListHead {
  const { steps, knownIds, ...list } = given;
  const head = { ...list, id, count: steps.length, ...(knownIds && { knownSet: id }) };
  changing.lists.push({ ...given, ...head });
  return head;
}
