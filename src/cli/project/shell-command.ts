import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { END_WITH_PARENT } from '../../dev/temporal-process.ts';

// Shells report a signal by adding its number to this.
const SIGNALLED = 128;

export interface ShellCommand {
  readonly pid: number;
  /** Resolves once the command's output has been read. */
  readonly exitCode: Promise<number>;
}

/**
 * Starts a command that can't outlive this process. Its own child processes are killed when it exits, or when `signal`
 * aborts.
 */
export function startShellCommand(
  command: string,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
  onLine: (line: string) => void,
): ShellCommand {
  signal.throwIfAborted();
  const child = spawn('/bin/sh', ['-c', END_WITH_PARENT, 'sh', '/bin/sh', '-c', command], { env, detached: true });
  for (const output of [child.stdout, child.stderr])
    createInterface(output).on('line', (line) => onLine(stripVTControlCharacters(line)));

  // Closing the pipe kills the process group. Node also closes it when the command exits.
  const kill = (): void => void child.stdin.destroy();
  signal.addEventListener('abort', kill);
  // A daemon that has left the group could keep the output open forever.
  const stopReading = (): void => [child.stdout, child.stderr].forEach((output) => output.destroy());
  child.once('exit', () => setTimeout(stopReading, 1_000).unref());

  const exitCode = once(child, 'close').then(() => {
    signal.removeEventListener('abort', kill);
    return child.exitCode ?? SIGNALLED + constants.signals[child.signalCode ?? 'SIGKILL'];
  });
  return { pid: Number(child.pid), exitCode };
}

/** Tells `kill` from a failure, such as a syntax error. A Temporal worker exits normally after SIGTERM. */
export function wasKilled(exitCode: number): boolean {
  const { SIGKILL, SIGTERM } = constants.signals;
  return [0, SIGNALLED + SIGKILL, SIGNALLED + SIGTERM].includes(exitCode);
}
