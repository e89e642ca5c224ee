import { condition, defineSignal, setDefaultSignalHandler, setHandler } from '@temporalio/workflow';
import { resemblesRejection, toUnknownSignal, type UnknownSignal } from '../../contract/approval/signal-names.ts';
import { joinArguments } from '../../contract/message-arguments.ts';
import { hasPatch } from './patches.ts';

interface BufferedSignal {
  readonly name: string;
  readonly args: readonly unknown[];
}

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
    for (const { name, args } of takeBufferedSignals()) {
      const payload = readArguments(args);
      if (Object.hasOwn(handlers, name)) handlers[name]?.(payload);
      else onUnknown(toUnknownSignal(name, keepsPayload(name, payload) ? payload : undefined));
    }
  };
  deliverBuffered();
  for (const [name, handler] of Object.entries(handlers))
    setHandler(defineSignal<unknown[]>(name), (...args) => handler(readArguments(args)));
  // Temporal evaluates conditions after each event, so this one finds every later signal without a handler.
  void condition(() => {
    deliverBuffered();
    return false;
  });
}

/** Returns the payload of a signal or an update. */
export function readArguments(args: readonly unknown[]): unknown {
  return args.length > 1 && hasPatch('readsWholeMessages') ? joinArguments(args) : args[0];
}

/** An unknown signal may name an approver who objects. */
function keepsPayload(name: string, payload: unknown): boolean {
  return payload === undefined || resemblesRejection(name) || hasPatch('readsWholeMessages');
}

/** The default handler must not stay: it would fail the workflow task for a signal with a reserved name. */
function takeBufferedSignals(): BufferedSignal[] {
  const buffered: BufferedSignal[] = [];
  // A signal with a reserved name throws and is dropped. Continue with the others.
  for (let drained = false; !drained;) {
    try {
      setDefaultSignalHandler((name, ...args) => void buffered.push({ name, args }));
      drained = true;
    } catch {
      setDefaultSignalHandler(undefined);
    }
  }
  setDefaultSignalHandler(undefined);
  return buffered;
}
