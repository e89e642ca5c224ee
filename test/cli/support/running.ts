import { execa } from 'execa';
import { SHORT_LIVED } from '../../support/node-options.ts';
import { until } from '../../support/until.ts';

export interface Ended {
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** One `mandate` that runs. */
export interface Running {
  /** The output so far. */
  readonly output: { readonly stdout: string; readonly stderr: string };
  type(line: string): void;
  closeInput(text?: string): void;
  kill(signal?: NodeJS.Signals): void;
  /** Waits until it has written this to standard error, and returns the match. */
  sees(pattern: RegExp): Promise<RegExpExecArray>;
  ended(): Promise<Ended>;
}

// bin/mandate.js starts these from a cached script, whose cache V8 rejects if its options differ.
const CACHED_COMMANDS = ['inbox', 'approve', 'reject', 'runs', 'do'];

/** Starts a command line in a new process. */
export function startProcess(program: string, args: readonly string[], env: Environment, cwd = process.cwd()): Running {
  const options = CACHED_COMMANDS.includes(args[0] ?? '') ? [] : SHORT_LIVED;
  const child = execa(process.execPath, [...options, program, ...args], {
    reject: false,
    extendEnv: false,
    env,
    cwd,
  });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].on('data', (part: Buffer) => (output[name] += part.toString()));
  return {
    output,
    type: (line) => child.stdin.write(`${line}\n`),
    closeInput: (text) => child.stdin.end(text),
    kill: (signal) => child.kill(signal),
    sees: (pattern) => waitForText(output, pattern),
    async ended() {
      const { exitCode, stdout, stderr } = await child;
      return { exitCode, stdout, stderr };
    },
  };
}

export function waitForText(output: Running['output'], pattern: RegExp): Promise<RegExpExecArray> {
  return until(`it says ${pattern}`, () => pattern.exec(output.stderr) ?? undefined).catch((error: Error) => {
    throw new Error(`${error.message} It said:\n${output.stderr}`);
  });
}
