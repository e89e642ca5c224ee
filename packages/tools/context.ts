import { applyEdits } from './arguments.ts';
import type { Call } from './call.ts';
import { stringify } from './json.ts';
import type { GovernOptions } from './options.ts';
import { evaluate, isThenable, typeOf, unref, type Fields } from './values.ts';

const MAX_CONTEXT_BYTES = 32_768;
const CONTEXT_SECONDS = 10;

/** The fields that a look-up of the context adds to a call, and why it has failed. */
export interface Found {
  readonly fields: Fields;
  readonly cause?: unknown;
}

/** Ends the look-ups of watched calls when the program has nothing else to do. */
const openLookUps = new Set<() => void>();

function endLookUps(): void {
  for (const end of openLookUps) end();
}

/** Looks up the context of a call with the approvers' edits. Never rejects. */
export function findContext({ context, watch }: GovernOptions, call: Call, edits?: Fields): Promise<Found> {
  if (context === undefined) return Promise.resolve({ fields: {} });
  return new Promise((resolve) => {
    const [aborting, signal] = [new AbortController(), call.signal as AbortSignal | undefined];
    const end = (found: Found): void => {
      resolve(found);
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
      if (openLookUps.delete(giveUp) && openLookUps.size === 0) process.off('beforeExit', endLookUps);
    };
    const fail = (cause: unknown): void => end({ fields: { contextFailed: true }, cause });
    const accept = (facts: unknown): void => end({ fields: { context: copyFacts(facts), edits } });
    const giveUp = (): void => {
      fail(new Error(`its look-up has not ended in time (at most ${CONTEXT_SECONDS} seconds).`));
      aborting.abort();
    };
    const timer = setTimeout(giveUp, CONTEXT_SECONDS * 1_000);
    if (watch !== true) signal?.addEventListener('abort', giveUp);
    else if (unref(timer) && openLookUps.add(giveUp).size === 1) process.on('beforeExit', endLookUps);
    try {
      const about = { tool: call.tool, signal: aborting.signal, runtime: call.runtime };
      const facts = evaluate(context, applyEdits(call.input, edits), about);
      if (isThenable(facts)) void Promise.resolve(facts).then(accept).catch(fail);
      else accept(facts);
    } catch (error) {
      fail(error);
    }
  });
}

function copyFacts(facts: unknown): unknown {
  if (typeOf(facts ?? {}) !== 'Object') throw new TypeError(`it must be an object, and is a ${typeOf(facts)}.`);
  const text = stringify(facts ?? {});
  const bytes = new TextEncoder().encode(text).length;
  if (bytes <= MAX_CONTEXT_BYTES) return JSON.parse(text);
  throw new RangeError(`it has ${bytes} bytes, and the limit is ${MAX_CONTEXT_BYTES}. Return only the needed facts.`);
}
