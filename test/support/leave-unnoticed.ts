import { setImmediate } from 'node:timers/promises';

/** Returns the signal of a client that has timed out during a stall, which its server notices a few turns later. */
export function leaveUnnoticed(): AbortSignal {
  const client = new AbortController();
  void setImmediate()
    .then(() => setImmediate())
    .then(() => setImmediate())
    .then(() => client.abort());
  return client.signal;
}
