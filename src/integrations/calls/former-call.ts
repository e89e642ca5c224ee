import type { ToolCall } from '../../contract/call/call.ts';
import { isUnclaimed } from '../../policy/call/call-request.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { START } from './progress.ts';
import { findAction } from './read-situation.ts';

/** Returns the call as an earlier version of the program made it. Restrictions of its current name still apply. */
export function toFormerCall(given: ToolCall): ToolCall | undefined {
  if (given.formerly === undefined) return undefined;
  const { tool, input = given.input } = given.formerly;
  return { ...given, tool, input, alias: tool === given.tool ? given.alias : given.tool };
}

/**
 * Returns the form in which a call passes the gate. A program that has moved from a decorator to an adapter describes
 * the same call with another name or other arguments, and would otherwise execute it a second time.
 */
export async function chooseForm(current: Call, former: Call, deps: CallDeps): Promise<Call> {
  const earlier = await findStoredAction(former, deps);
  if (earlier === undefined) return current;
  const own = await findStoredAction(current, deps);
  return own === undefined || (isUnclaimed(own.state) && !isUnclaimed(earlier.state)) ? former : current;
}

async function findStoredAction(call: Call, deps: CallDeps): Promise<StoredCall | undefined> {
  const found = await findAction(call, START, deps);
  if (found === 'gone') return undefined;
  // An outdated result doesn't answer the call, but under the other name it would run without approval.
  return found.action ?? (found.outdated && deps.store.toolCalls.get(found.outdated.id));
}
