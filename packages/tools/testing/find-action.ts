import type { ToolCall } from '../../../src/contract/call/call.ts';
import { chooseAction, getArguments, isUnclaimed, listExecutions, type Action, type Known } from './actions.ts';
import { checkEarlierRuns, needsCurrentResult } from './outdated.ts';

/** Returns the action that answers a call, or undefined if it needs a new one. */
export function findAction(actions: readonly Action[], call: ToolCall, known: Known): Action | undefined {
  const chosen = chooseAction(actions, call, known);
  if (needsCurrentResult(call)) return checkEarlierRuns(actions, call, chosen, known.joined);
  if (call.key !== undefined || (chosen !== undefined && !isUnclaimed(chosen))) return chosen;

  // An approver has lowered a refund from 90 to 9, and the agent then asks for 9.
  const executions = listExecutions(actions, { ...call, input: chosen ? getArguments(chosen) : call.input });
  return executions.find(({ status }) => call.repeatable === false || status === 'unknown') ?? chosen;
}
