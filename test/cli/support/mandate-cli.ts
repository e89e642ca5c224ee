import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { built } from './built.ts';
import { runHosted, startHosted } from './hosts.ts';
import { startProcess, type Ended, type Running } from './running.ts';

export type { Running };

/** Runs `mandate` on a new data folder, like a user. */
export interface Cli {
  readonly folder: string;
  readonly file: (name: string) => string;
  /** Starts a command in a new process. */
  start(args: readonly string[], env?: Record<string, string>, cwd?: string): Running;
  /** Starts a command in a reused process, which is cheaper. */
  host(args: readonly string[], env?: Record<string, string>): Running;
  /** Runs a command to its end in a reused process. */
  run(args: readonly string[], options?: { input?: string; env?: Record<string, string> }): Promise<Ended>;
  /** Runs it to its end, and parses the JSON document that is its answer. */
  json<T = Record<string, unknown>>(args: readonly string[], env?: Record<string, string>): Promise<T>;
  remove(): Promise<void>;
}

export async function openCli(common: Record<string, string> = {}): Promise<Cli> {
  const program = await built();
  const folder = await mkdtemp(join(tmpdir(), 'mandate-cli-'));
  const environment = (env = {}): Record<string, string> => ({ ...bareEnvironment(folder), ...common, ...env });
  const run: Cli['run'] = (args, { input, env } = {}) => runHosted(args, environment(env), process.cwd(), input);
  return {
    folder,
    file: (name) => fileURLToPath(new URL(`../fixtures/${name}`, import.meta.url)),
    start: (args, env, cwd) => startProcess(program, args, environment(env), cwd),
    host: (args, env) => startHosted(program, args, environment(env)),
    run,
    async json(args, env = {}) {
      const { stdout, stderr } = await run([...args, '--json'], { env });
      if (stdout === '') throw new Error(stderr);
      return JSON.parse(stdout);
    },
    remove: () => rm(folder, { recursive: true, force: true }),
  };
}

/** Returns the environment of a user's shell, without settings of the tests. */
export function bareEnvironment(folder: string): Record<string, string> {
  const kept = ['PATH', 'HOME', 'MANDATE_CACHE', 'XDG_CACHE_HOME', 'TEMPORAL_CLI_PATH'];
  const env = Object.fromEntries(
    kept.flatMap((name) => (process.env[name] === undefined ? [] : [[name, process.env[name]]])),
  );
  return { ...env, MANDATE_DATA: folder, NO_COLOR: '1', TZ: 'UTC', LANG: 'C' };
}
