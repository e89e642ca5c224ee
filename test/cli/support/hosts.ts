import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { built } from './built.ts';

export interface Ended {
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

const HOST = fileURLToPath(new URL('host.mjs', import.meta.url));

// They end with this process.
const idle: ChildProcess[] = [];

/** Runs a command line in a process that is there for several of them; those given at the same time have one each. */
export async function runHosted(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  cwd = process.cwd(),
): Promise<Ended> {
  const program = await built();
  // Node reads its own settings only when it starts.
  if (Object.keys(env).some((name) => name.startsWith('NODE_'))) {
    const options = { env, cwd, extendEnv: false, reject: false, stdin: 'ignore' } as const;
    const { exitCode, stdout, stderr } = await execa(process.execPath, [program, ...args], options);
    return { exitCode, stdout, stderr };
  }
  const host = idle.pop() ?? startHost();
  host.send({ args, env, cwd });
  const [{ exitCode, stdout, stderr }] = (await once(host, 'message')) as [Ended];
  idle.push(host);
  return { exitCode, stdout: stdout.replace(/\n$/, ''), stderr: stderr.replace(/\n$/, '') };
}

function startHost(): ChildProcess {
  const host = fork(HOST, { execArgv: [], stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  // Pending calls fail with this error.
  host.once('exit', (code) => host.emit('error', new Error(`A process for command lines ended with ${code}.`)));
  host.unref();
  host.channel?.unref();
  return host;
}
