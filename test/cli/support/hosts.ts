import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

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
  env: Record<string, string>,
  cwd = process.cwd(),
): Promise<Ended> {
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
