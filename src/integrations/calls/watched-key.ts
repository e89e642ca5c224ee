import type { CallAnswer } from '../../contract/call/call.ts';
import type { Warning } from '../../contract/warning.ts';
import type { WatchedRun } from '../../store/call/watched-calls.ts';
import type { Call } from './call.ts';
import type { CallDeps } from './deps.ts';

// Order 7 is refunded while its agent is only watched. That call has no action, but its key must hold after watching ends.

/** Returns the watched call that has run under the key of a call. */
export async function findWatchedRun({ given, identity }: Call, { store }: CallDeps): Promise<WatchedRun | undefined> {
  if (given.key === undefined || given.repeatable === true) return undefined;
  return store.watchedCalls.findRun(identity);
}

/** Returns the refusal of a call whose key is used up. The watched call may have had other arguments. */
export function refuseAfterWatched({ given }: Call, { outcome, time }: WatchedRun): CallAnswer | undefined {
  if (outcome !== 'happened' || given.repeatable !== false) return undefined;
  const message = `Not done again: ${given.tool} was already completed for the same subject at ${time}. Its arguments and its result are not available. Tell the user that it was already completed, and that this call changed nothing.`;
  return { status: 'conflict', message };
}

/** Returns why people decide about a call that is not refused. Nobody can settle a watched call's unknown outcome. */
export function describeWatchedRun({ outcome, time }: WatchedRun): Warning {
  const what = outcome === 'happened' ? 'was already executed' : 'may have taken effect';
  const text = `A watched call with the same key ${what} at ${time}. An approval executes it again.`;
  return { code: outcome === 'happened' ? 'already_ran' : 'may_have_run', text, at: time };
}
