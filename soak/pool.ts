import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { SHORT_LIVED } from '../test/support/node-options.ts';

export interface PoolOptions {
  /** The built `mandate` command, or another program for Node. */
  readonly program: string;
  /** The arguments of each process. */
  readonly commands: readonly (readonly string[])[];
  /** What a process prints when it works. */
  readonly ready: string;
  readonly logFile: string;
  /** Asked at each start of a process. */
  readonly env: () => Record<string, string>;
}

/** Processes of one role. Between `start` and `stop`, one that dies is replaced. */
export interface Pool {
  /** How often one ended without having been killed, which a server that is away may bring about. */
  readonly endedByThemselves: number;
  start(): void;
  /** kill -9 to the one that was started `nth`, modulo what there is; another is started after the pause. */
  kill(nth: number, pauseMs: number): void;
  /** SIGSTOP, and SIGCONT after the pause. */
  freeze(nth: number, pauseMs: number): void;
  /** Waits until all places are taken by processes that work. */
  complete(): Promise<void>;
  /** kill -9 to all. */
  stop(): Promise<void>;
}

// One that dies at once, since the server is away, say, must not be started over and over.
const AGAIN_AFTER_MS = 1_000;

export function createPool(options: PoolOptions): Pool {
  const places = options.commands.map((command) => createPlace(command, options));
  return {
    get endedByThemselves() {
      return places.reduce((sum, place) => sum + place.endedByItself, 0);
    },
    start() {
      for (const place of places) place.start();
    },
    kill: (nth, pauseMs) => places[nth % places.length]?.kill(pauseMs),
    freeze: (nth, pauseMs) => places[nth % places.length]?.freeze(pauseMs),
    async complete() {
      await Promise.all(places.map((place) => place.working()));
    },
    async stop() {
      await Promise.all(places.map((place) => place.stop()));
    },
  };
}

interface Place {
  readonly endedByItself: number;
  start(): void;
  kill(pauseMs: number): void;
  freeze(pauseMs: number): void;
  working(): Promise<void>;
  stop(): Promise<void>;
}

function createPlace(command: readonly string[], { program, ready, env, logFile }: PoolOptions): Place {
  let child: ChildProcess | undefined;
  const state = { works: false, isWanted: false };
  let running = Promise.resolve();
  let pauseMs: number | undefined;
  let endedByItself = 0;

  const keepRunning = async (): Promise<void> => {
    while (state.isWanted) {
      pauseMs = undefined;
      // With `npm_command`, the command ends when its parent does.
      child = spawn(process.execPath, [...SHORT_LIVED, program, ...command], {
        stdio: ['ignore', 'pipe', 'pipe'],
        env: { ...env(), npm_command: 'soak' },
      });
      for (const output of [child.stdout, child.stderr]) output?.on('data', note);
      await once(child, 'close');
      state.works = false;
      if (!(state.isWanted as boolean)) return;
      if ((pauseMs as number | undefined) === undefined) endedByItself += 1;
      await sleep((pauseMs as number | undefined) ?? AGAIN_AFTER_MS);
    }
  };
  const note = (output: Buffer): void => {
    appendFileSync(logFile, output);
    if (output.includes(ready) && pauseMs === undefined) state.works = true;
  };

  return {
    get endedByItself() {
      return endedByItself;
    },
    start() {
      state.isWanted = true;
      running = keepRunning();
    },
    kill(pause) {
      pauseMs = pause;
      state.works = false;
      child?.kill('SIGKILL');
    },
    freeze(pause) {
      const frozen = child;
      frozen?.kill('SIGSTOP');
      setTimeout(() => frozen?.kill('SIGCONT'), pause);
    },
    async working() {
      while (!state.works && state.isWanted) await sleep(50);
    },
    async stop() {
      state.isWanted = false;
      child?.kill('SIGKILL');
      await running;
    },
  };
}
