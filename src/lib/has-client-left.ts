import { setImmediate } from 'node:timers/promises';

// Node 26 takes three turns of its event loop to read the end of a socket, shut it down and close it.
const TURNS_TO_CLOSE = 10;

/**
 * Returns whether the client of a request has left. After a stall, a server can finish the request before it notices
 * that the client has timed out, so `signal.aborted` alone would count an answer as read.
 */
export async function hasClientLeft(signal: AbortSignal | undefined): Promise<boolean> {
  if (signal === undefined) return false;
  for (let turn = 0; turn < TURNS_TO_CLOSE && !signal.aborted; turn += 1) await setImmediate();
  return signal.aborted;
}
