import { fork, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { SHORT_LIVED } from '../../support/node-options.ts';
import { built } from './built.ts';
import { startProcess, waitForText, type Ended, type Environment, type Running } from './running.ts';

const HOST = fileURLToPath(new URL('host.mjs', import.meta.url));
// A process reads these settings only once.
const READ_ONCE = /^NODE_|^OTEL_|_PROXY$/i;
const STREAMS = ['stdout', 'stderr'] as const;

// They end with this process.
const idle: ChildProcess[] = [];

/** Runs a command line to its end in a reused process. */
export async function runHosted(
  args: readonly string[],
  env: Environment,
  cwd = process.cwd(),
  input = '',
): Promise<Ended> {
  const running = startHosted(await built(), args, env, cwd);
  running.closeInput(input);
  return running.ended();
}

/**
 * Starts a command line in a reused process; simultaneous commands have one each. Signals are real, and a process that
 * got one is not reused.
 */
export function startHosted(program: string, args: readonly string[], env: Environment, cwd = process.cwd()): Running {
  if (Object.keys(env).some((name) => READ_ONCE.test(name))) return startProcess(program, args, env, cwd);
  const host = idle.pop() ?? startHost();
  const output = { stdout: '', stderr: '' };
  const endMark = randomUUID();
  let isRunning = true;
  const ended = collectOutput(host, output, endMark).then((exitCode) => {
    isRunning = false;
    // A signal may arrive after the command's end.
    if (host.connected && !host.killed) idle.push(host);
    return { exitCode, stdout: output.stdout.replace(/\n$/, ''), stderr: output.stderr.replace(/\n$/, '') };
  });
  const send = (input: string | null): void => void (isRunning && host.send({ input }, () => undefined));
  host.send({ args, env, cwd, endMark });
  return {
    output,
    type: (line) => send(`${line}\n`),
    closeInput(text = '') {
      send(text);
      send(null);
    },
    kill: (signal) => void (isRunning && host.kill(signal)),
    sees: (pattern) => waitForText(output, pattern),
    ended: () => ended,
  };
}

/** Fills `output` until the end mark or the end of the host, and returns the exit code. */
function collectOutput(
  host: ChildProcess,
  output: Record<(typeof STREAMS)[number], string>,
  endMark: string,
): Promise<number | undefined> {
  const end = new RegExp(`${endMark}(\\d+)\\n$`);
  let openStreams = STREAMS.length;
  return new Promise((resolve) => {
    const finish = (exitCode: number | null): void => {
      for (const name of STREAMS) host[name]?.removeAllListeners('data');
      host.off('close', finish);
      resolve(exitCode ?? undefined);
    };
    host.on('close', finish);
    for (const name of STREAMS) {
      host[name]?.on('data', (part: string) => {
        output[name] += part;
        const found = end.exec(output[name].slice(-100));
        if (found === null) return;
        output[name] = output[name].slice(0, -found[0].length);
        openStreams -= 1;
        if (openStreams === 0) finish(Number(found[1]));
      });
    }
  });
}

function startHost(): ChildProcess {
  const host = fork(HOST, { execArgv: SHORT_LIVED, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
  host.unref();
  host.channel?.unref();
  for (const name of STREAMS) (host[name] as Socket).setEncoding('utf8').unref();
  return host;
}
