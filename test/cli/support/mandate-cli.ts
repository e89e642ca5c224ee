import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { until } from '../../support/until.ts';
import { built } from './built.ts';
import { runHosted, type Ended } from './hosts.ts';

/** One `mandate` that runs. */
export interface Running {
  readonly child: ReturnType<typeof spawnNode>;
  type(line: string): void;
  /** Waits until it has written this to standard error, and returns the match. */
  sees(pattern: RegExp): Promise<RegExpExecArray>;
  ended(): Promise<Ended>;
}

/** Runs `mandate` on a new data folder, like a user. */
export interface Cli {
  readonly folder: string;
  readonly file: (name: string) => string;
  start(args: readonly string[], env?: Record<string, string>): Running;
  /** Runs a command to its end. Uses a new process for commands with input or lasting work. */
  run(args: readonly string[], options?: { input?: string; env?: Record<string, string> }): Promise<Ended>;
  /** Runs a command that is refused before it starts lasting work. */
  refused(args: readonly string[], options?: { env?: Record<string, string> }): Promise<Ended>;
  /** Runs it to its end, and parses the JSON document that is its answer. */
  json<T = Record<string, unknown>>(args: readonly string[], env?: Record<string, string>): Promise<T>;
  remove(): Promise<void>;
}

// They start servers, workers or agents, and hear signals.
const LASTING = new Set(['dev', 'run', 'serve', 'worker']);

export async function openCli(common: Record<string, string> = {}): Promise<Cli> {
  const program = await built();
  const folder = await mkdtemp(join(tmpdir(), 'mandate-cli-'));
  const environment = (env = {}): Record<string, string> => ({ ...bareEnvironment(folder), ...common, ...env });
  const start: Cli['start'] = (args, env) => running([program, ...args], environment(env));
  const run: Cli['run'] = (args, { input, env } = {}) => {
    const isLasting = LASTING.has(args[0] ?? '') && !args.includes('--stop');
    if (input === undefined && !isLasting) return runHosted(args, environment(env));
    const started = start(args, env);
    started.child.stdin.end(input);
    return started.ended();
  };
  return {
    folder,
    file: (name) => fileURLToPath(new URL(`../fixtures/${name}`, import.meta.url)),
    start,
    run,
    refused: (args, { env } = {}) => runHosted(args, environment(env)),
    async json(args, env = {}) {
      const { stdout, stderr } = await run([...args, '--json'], { env });
      if (stdout === '') throw new Error(stderr);
      return JSON.parse(stdout);
    },
    remove: () => rm(folder, { recursive: true, force: true }),
  };
}

function running(args: readonly string[], env: Record<string, string>): Running {
  const child = spawnNode(args, env);
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  return {
    child,
    type: (line) => child.stdin.write(`${line}\n`),
    sees: (pattern) =>
      until(`it says ${pattern}`, () => pattern.exec(stderr) ?? undefined).catch((error: Error) => {
        throw new Error(`${error.message} It said:\n${stderr}`);
      }),
    async ended() {
      const { exitCode, stdout, stderr: said } = await child;
      return { exitCode, stdout, stderr: said };
    },
  };
}

// Its type has the existing pipes.
// oxlint-disable-next-line typescript/explicit-function-return-type
function spawnNode(args: readonly string[], env: Record<string, string>) {
  return execa(process.execPath, args, { reject: false, extendEnv: false, env });
}

/** Returns the environment of a user's shell, without settings of the tests. */
function bareEnvironment(folder: string): Record<string, string> {
  const kept = ['PATH', 'HOME', 'MANDATE_CACHE', 'XDG_CACHE_HOME', 'TEMPORAL_CLI_PATH'];
  const env = Object.fromEntries(
    kept.flatMap((name) => (process.env[name] === undefined ? [] : [[name, process.env[name]]])),
  );
  return { ...env, MANDATE_DATA: folder, NO_COLOR: '1', TZ: 'UTC', LANG: 'C' };
}
