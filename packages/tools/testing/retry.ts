import type { ToolCall } from '../../../src/contract/call/call.ts';
import { isReplaceable, isSame, listEqual, waitsAlone, type Action } from './actions.ts';
import type { State } from './state.ts';

// Each attempt is an action of its own, which continues the one that has failed.

/** The server's delays between its six attempts. */
const DELAY_SECONDS = [1, 4, 16, 64, 256];

/** Returns when a call that has just failed temporarily is tried again, or undefined if the failure is final. */
export function planRetry({ attempt = 1, isWithdrawnByAgent }: Action): number | undefined {
  const seconds = DELAY_SECONDS[attempt - 1];
  return seconds === undefined || isWithdrawnByAgent === true ? undefined : Date.now() + seconds * 1_000;
}

export function isRetryDelayed({ retryAtMs }: Action): boolean {
  return retryAtMs !== undefined && Date.now() < retryAtMs;
}

/** Returns the action that pollers are going to retry under a call's key, if it has other arguments. */
export function findKeyReservation(state: State, call: ToolCall): Action | undefined {
  const latest = call.key === undefined ? undefined : listEqual(state.actions, call).at(-1);
  if (latest?.retryAtMs === undefined || !isReplaceable(latest) || isSame(latest.call.input, call.input))
    return undefined;
  return state.listDue().some((due) => due.action === latest && due.ownEnd === undefined) ? latest : undefined;
}

/** Returns the interrupted action that an agent's own call continues, if any. */
export function findInterrupted(actions: readonly Action[], call: ToolCall): Action | undefined {
  const equal = listEqual(actions, call);
  const own = waitsAlone(call) ? equal.findLast(({ callId }) => callId === call.callId) : undefined;
  if (own?.retryAtMs !== undefined && isReplaceable(own)) return own;

  const latest = equal.at(-1);
  if (latest === undefined || !isReplaceable(latest)) return undefined;
  // A second mug is added to the cart while the first awaits its retry.
  if (waitsAlone(call) && latest.retryAtMs !== undefined) return undefined;
  return isSame(latest.call.input, call.input) ? latest : undefined;
}
