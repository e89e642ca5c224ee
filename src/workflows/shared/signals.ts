import { defineSignal, setDefaultSignalHandler, setHandler } from '@temporalio/workflow';

/**
 * Handles several signals in the order in which they were sent. Temporal delivers signals that arrive before their
 * handlers name by name, so a late approval could overtake an early rejection. A default handler first collects them in
 * order.
 *
 * The default handler must not stay: it would fail the workflow task for a signal with a reserved name.
 */
export function handleSignals(handlers: Record<string, (payload: unknown) => void>): void {
  const early: (() => void)[] = [];
  const collect = (name: string, payload: unknown): void => {
    const handler = Object.hasOwn(handlers, name) ? handlers[name] : undefined;
    if (handler !== undefined) early.push(() => handler(payload));
  };
  // A signal with a reserved name throws and is dropped. Continue with the others.
  for (let drained = false; !drained;) {
    try {
      setDefaultSignalHandler(collect);
      drained = true;
    } catch {
      setDefaultSignalHandler(undefined);
    }
  }
  setDefaultSignalHandler(undefined);
  for (const [name, handler] of Object.entries(handlers)) setHandler(defineSignal<[unknown]>(name), handler);
  for (const replay of early) replay();
}
