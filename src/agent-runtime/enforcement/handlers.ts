import { Worker } from 'node:worker_threads';
import { CODE_FOLDER } from '../../code-folder.ts';
import type { Recommendation } from '../../contract/enforcement.ts';
import { BUILT_IN, applyHandlerAnswer, type HandlerAnswer, type Enforced } from '../../policy/enforcement/handling.ts';
import type { Ladder } from '../../policy/enforcement/ladder.ts';
import type { PlugIn } from '../../policy/enforcement/settings.ts';
import { setAwakeTimeout } from '../../lib/awake.ts';

/** The time that a handler has for loading, and again for answering. */
const LIMIT_MS = 5_000;

export class UnknownHandler extends Error {
  override readonly name = 'UnknownHandler';
}

/** Decides how to treat an action. Never rejects. */
export type Handler = (asked: Recommendation, ladder: Ladder) => Promise<Enforced>;

export interface Handlers {
  /** Returns the handler with exactly this name. Throws {@link UnknownHandler}. */
  requireHandler(name: string): Promise<Handler>;
}

/**
 * Loads the built-in handlers and the plug-ins. Logs one line for each plug-in that fails to load or whose name is
 * taken.
 */
export function createHandlers(plugIns: readonly PlugIn[], warn: (line: string) => void, limitMs = LIMIT_MS): Handlers {
  const loaded = loadPlugIns(plugIns, warn, limitMs);
  return {
    async requireHandler(name) {
      if (isBuiltInHandler(name)) {
        return async (asked, ladder) =>
          applyHandlerAnswer(name, { given: BUILT_IN[name](asked, ladder) }, asked, ladder);
      }
      const usable = await loaded;
      const plugIn = usable.get(name);
      if (plugIn !== undefined) return createPlugInHandler(plugIn, limitMs);
      const known = [...Object.keys(BUILT_IN), ...usable.keys()].join(', ');
      throw new UnknownHandler(`Unknown handler ${JSON.stringify(name)}; known: ${known}`);
    },
  };
}

export function createPlugInHandler({ name, module }: PlugIn, limitMs = LIMIT_MS): Handler {
  return async (asked, ladder) =>
    applyHandlerAnswer(name, await runPlugInThread(module, asked, limitMs), asked, ladder);
}

async function loadPlugIns(
  plugIns: readonly PlugIn[],
  warn: (line: string) => void,
  limitMs: number,
): Promise<ReadonlyMap<string, PlugIn>> {
  const tried = await Promise.all(plugIns.map(({ module }) => runPlugInThread(module, undefined, limitMs)));
  const faults = tried.map((answer) => ('fault' in answer ? answer.fault : undefined));
  const usable = new Map<string, PlugIn>();
  for (const [index, plugIn] of plugIns.entries()) {
    const { name, module } = plugIn;
    const isTaken = isBuiltInHandler(name) || usable.has(name);
    const fault = isTaken ? `another handler has the name ${name}` : faults[index];
    if (fault === undefined) usable.set(name, plugIn);
    else warn(`The handler ${name} of ${module} is not used: ${fault}. Correct the handler, then restart the worker.`);
  }
  return usable;
}

function isBuiltInHandler(name: string): name is keyof typeof BUILT_IN {
  return Object.hasOwn(BUILT_IN, name);
}

type Message = HandlerAnswer | { readonly loaded: true };

/**
 * Loads or calls a plug-in in a new thread, so that calls are independent. Returns a fault for every failure, even if
 * the plug-in exits or never returns.
 */
function runPlugInThread(
  module: string,
  recommendation: Recommendation | undefined,
  limitMs: number,
): Promise<HandlerAnswer> {
  return new Promise((resolve) => {
    // The flags of this process are only for Mandate's sources.
    const thread = new Worker(new URL('agent-runtime/enforcement/thread.mjs', CODE_FOLDER), {
      workerData: { module, asked: recommendation },
      execArgv: [],
    });
    const finishThread = (answer: HandlerAnswer): void => {
      stopTimeout();
      resolve(answer);
      void thread.terminate();
    };
    const startTimeout = (doing: string, ms: number) =>
      setAwakeTimeout(
        () => finishThread({ fault: `the module ${module} was still ${doing} after ${ms} ms; make the module faster` }),
        ms,
      );
    let stopTimeout = startTimeout('loading', Math.max(limitMs, LIMIT_MS));
    thread.once('message', (first: Message) => {
      if (!('loaded' in first)) return finishThread(first);
      if (recommendation === undefined) return finishThread({ given: undefined });
      stopTimeout();
      stopTimeout = startTimeout('at work', limitMs);
      thread.once('message', finishThread);
    });
    thread.once('error', (error: unknown) =>
      finishThread({ fault: error instanceof Error ? error.message : 'its thread failed' }),
    );
    thread.once('exit', () => finishThread({ fault: `the module ${module} ended without an answer` }));
  });
}
