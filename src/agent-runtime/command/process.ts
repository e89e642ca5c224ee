import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentUser } from '../../contract/agent/user.ts';
import { setAwakeTimeout } from '../../lib/awake.ts';
import { isProgramMissing } from '../../lib/find-program.ts';
import { signalProcessGroup } from '../../lib/process-group.ts';
import { listDescendants, PROGRAM_MARK, signalEach, startWatchdog } from './descendants.ts';

export interface ProcessExit {
  /** Null if a signal ended the process. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface Program {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly exited: Promise<ProcessExit>;
  readonly groupId: number;
  /** Pauses or continues every process of the group. */
  setHalted(isHalted: boolean): void;
  /** Ends all processes of the group and resolves when they are gone. */
  end(): Promise<void>;
}

export interface StartOptions {
  /** A program and its arguments, run without a shell. */
  readonly command: readonly string[];
  readonly cwd: string;
  /** The complete environment of the program. */
  readonly env: Readonly<Record<string, string>>;
  /** Default: the user of this process. */
  readonly user?: AgentUser | undefined;
  readonly killGraceMs: number;
  /**
   * Whether processes that leave the group are halted and ended with it. Coding agents and the sandbox start each
   * command in a session of its own.
   */
  readonly ownsDescendants?: boolean;
}

/** Starts a program in a new process group. The group is ended when the program exits or this process dies. */
export async function startProgram(options: StartOptions): Promise<Program | StartFailure> {
  const [program, ...args] = options.command;
  if (program === undefined || program === '') {
    return {
      failure: 'program_missing',
      message: 'A command in the pipeline file is empty. Begin the command of the agent or check with a program.',
    };
  }
  const folder = await validateFolder(options.cwd);
  if (folder !== undefined) return folder;

  const mark = options.ownsDescendants === true ? randomUUID() : undefined;
  const env = mark === undefined ? options.env : { ...options.env, [PROGRAM_MARK]: mark };
  const child = spawn(program, args, { ...options.user, cwd: options.cwd, env, detached: true });
  const exited = new Promise<ProcessExit>((resolve) => {
    child.once('exit', (code, signal) => resolve({ code, signal }));
  });
  try {
    await once(child, 'spawn');
  } catch (error) {
    const failure = await explainSpawnError(error, program, options.env.PATH);
    if (failure !== undefined) return failure;
    throw error;
  }
  const groupId = child.pid as number;

  const dismissWatchdog = process.platform === 'win32' ? undefined : startWatchdog(groupId, mark, options.env.PATH);
  const listOthers = (): number[] => (mark === undefined ? [] : listDescendants(mark));

  let ended: Promise<void> | undefined;
  async function endAll(): Promise<void> {
    if (process.platform === 'win32') return endWindowsProcessTree(groupId);
    // Listed first, because a process without the mark is only found while its parent lives.
    const others = listOthers();
    await endProcessGroup(groupId, options.killGraceMs);
    signalEach(others, 'SIGKILL');
    const deadline = performance.now() + KILLED_MS;
    for (let left = listOthers(); left.length > 0 && performance.now() < deadline; left = listOthers()) {
      signalEach(left, 'SIGKILL');
      await sleep(POLL_MS);
    }
    dismissWatchdog?.();
  }
  async function endProgramProcesses(): Promise<void> {
    // Only once, because the group's id may be reused afterwards.
    ended ??= endAll();
    await Promise.all([ended, exited]);
  }
  void exited.then(endProgramProcesses);

  // Without a listener, an agent that closes its input early would crash this process.
  child.stdin.on('error', () => undefined);
  const setHalted = (isHalted: boolean): void => {
    if (ended !== undefined) return;
    const signal = isHalted ? 'SIGSTOP' : 'SIGCONT';
    signalProcessGroup(groupId, signal);
    signalEach(listOthers(), signal);
  };
  return {
    stdin: child.stdin,
    stdout: child.stdout,
    stderr: child.stderr,
    exited,
    groupId,
    setHalted,
    end: endProgramProcesses,
  };
}

/** Waits for a program's exit. Returns undefined after the timeout. */
export function waitForExit(program: Program, timeoutMs: number): Promise<ProcessExit | undefined> {
  return new Promise((resolve) => {
    const stopTimeout = setAwakeTimeout(() => resolve(undefined), timeoutMs);
    void program.exited.then(resolve).finally(stopTimeout);
  });
}

const POLL_MS = 20;
// Processes that survive SIGKILL this long are waiting for a disk or their parent, and no longer run code.
const KILLED_MS = 5_000;

/**
 * Ends every process of a group: SIGTERM, then SIGKILL after `graceMs` milliseconds. Processes that created their own
 * session are not reached.
 */
export async function endProcessGroup(groupId: number, graceMs: number): Promise<void> {
  if (!(await endWithSignal('SIGTERM', groupId, graceMs))) await endWithSignal('SIGKILL', groupId, KILLED_MS);
}

async function endWithSignal(signal: NodeJS.Signals, groupId: number, withinMs: number): Promise<boolean> {
  const deadline = performance.now() + withinMs;
  let isAlive = signalProcessGroup(groupId, signal);
  // Paused processes receive signals only after they continue.
  if (isAlive) isAlive = signalProcessGroup(groupId, 'SIGCONT');
  for (; isAlive; isAlive = signalProcessGroup(groupId, 0)) {
    if (performance.now() >= deadline) return false;
    await sleep(POLL_MS);
  }
  return true;
}

/** The reason why a program did not start. */
export interface StartFailure {
  readonly failure: 'program_missing' | 'not_executable' | 'folder_missing';
  readonly message: string;
}

/** Node reports a missing folder as a missing program, so the folder is checked first. */
async function validateFolder(cwd: string): Promise<StartFailure | undefined> {
  const folder = await stat(cwd).catch(() => undefined);
  if (folder?.isDirectory() === true) return undefined;
  const message =
    folder === undefined
      ? `The folder ${cwd} does not exist or is not accessible. Create the folder or correct the path.`
      : `The path ${cwd} is not a folder. Correct the path.`;
  return { failure: 'folder_missing', message };
}

/** Explains an error of `spawn`, or returns undefined if it is not about the program. */
async function explainSpawnError(
  error: unknown,
  program: string,
  path: string | undefined,
): Promise<StartFailure | undefined> {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  const searched = program.includes('/') ? '' : ` in the PATH "${path ?? ''}"`;
  if (await isProgramMissing(code, program, path)) {
    return {
      failure: 'program_missing',
      message:
        `The program "${program}" was not found${searched}. ` +
        'Install the program or correct its path. For a script, also check the interpreter in the first line.',
    };
  }
  if (code === 'EACCES') {
    return {
      failure: 'not_executable',
      message: `The program "${program}" is not executable${searched}. Check that the program is a file, then run: chmod +x FILE`,
    };
  }
  return undefined;
}

/** Ends a process and its children. Windows has no process groups that can be signalled. */
async function endWindowsProcessTree(pid: number): Promise<void> {
  const taskkill = spawn('taskkill', ['/PID', String(pid), '/T', '/F'], { stdio: 'ignore', windowsHide: true });
  // Fails if the process has already ended. Its children cannot be found then.
  await once(taskkill, 'exit');
}
