import { setMaxListeners } from 'node:events';

// Rules decide immediately. People take longer, and each poll reads the whole request, so polling slows down.
const FIRST_POLL_MS = 20;
const MAX_POLL_MS = 2_000;

/** Tells callers that wait for a request when to read it again. */
export class RequestWatch {
  readonly #listeners = new Map<string, Set<() => void>>();

  /** Reports a committed change. */
  notify(id: string): void {
    for (const listener of this.#listeners.get(id) ?? []) listener();
  }

  /** Yields at once, after each change by this process, and at intervals for changes by others. Ends with `signal`. */
  async *watch(id: string, signal: AbortSignal): AsyncGenerator<void> {
    let wake: (() => void) | undefined;
    const listener = (): void => wake?.();
    const listeners = this.#listeners.get(id) ?? new Set();
    this.#listeners.set(id, listeners.add(listener));
    // An agent waits for all its proposals with one signal, and Node would warn of a leak above ten.
    setMaxListeners(0, signal);
    signal.addEventListener('abort', listener);
    try {
      for (let pollMs = FIRST_POLL_MS; !signal.aborted; pollMs = Math.min(pollMs * 1.5, MAX_POLL_MS)) {
        // Created first, so that a change during the caller's read is not missed.
        const woken = new Promise<void>((resolve) => (wake = resolve));
        yield;
        const timer = setTimeout(listener, pollMs);
        await woken;
        clearTimeout(timer);
      }
    } finally {
      signal.removeEventListener('abort', listener);
      listeners.delete(listener);
      if (listeners.size === 0) this.#listeners.delete(id);
    }
  }
}
