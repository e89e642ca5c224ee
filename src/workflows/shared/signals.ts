import { condition, defineSignal, patched, setDefaultSignalHandler, setHandler } from '@temporalio/workflow';
import { resemblesRejection, type UnknownSignal } from '../../contract/approval/signal-names.ts';

const MAX_NAME = 100;

/**
 * Handles several signals in the order in which they were sent. Temporal delivers signals that arrive before their
 * handlers name by name, so a late approval could overtake an early rejection. A default handler first collects them in
 * order.
 *
 * Signals with other names go to `onUnknown`, because their sender must be able to see that they had no effect.
 */
export function handleSignals(
  handlers: Record<string, (payload: unknown) => void>,
  onUnknown: (signal: UnknownSignal) => void,
): void {
  const deliverBuffered = (): void => {
    for (const { name, payload } of takeBufferedSignals()) {
      if (Object.hasOwn(handlers, name)) handlers[name]?.(payload);
      else onUnknown({ name: name.slice(0, MAX_NAME), ...(resemblesRejection(name) && { payload }) });
    }
  };
  deliverBuffered();
  for (const [name, handler] of Object.entries(handlers)) setHandler(defineSignal<[unknown]>(name), handler);
  // Temporal evaluates conditions after each event, so this one finds every later signal without a handler.
  void condition(() => {
    deliverBuffered();
    return false;
  });
}

/** Returns false for a signal that an earlier version has received and ignored. It must stay without effect. */
export function takesAllSignals(): boolean {
  return patched('takes all signals');
}

/** The default handler must not stay: it would fail the workflow task for a signal with a reserved name. */
function takeBufferedSignals(): UnknownSignal[] {
  const buffered: UnknownSignal[] = [];
  // A signal with a reserved name throws and is dropped. Continue with the others.
  for (let drained = false; !drained;) {
    try {
      setDefaultSignalHandler((name, payload) => void buffered.push({ name, payload }));
      drained = true;
    } catch {
      setDefaultSignalHandler(undefined);
    }
  }
  setDefaultSignalHandler(undefined);
  return buffered;
}
