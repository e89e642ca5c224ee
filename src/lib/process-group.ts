import type { ChildProcess } from 'node:child_process';

/** Signals a group. Returns false if it has no processes left. */
export function signalProcessGroup(groupId: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-groupId, signal);
  } catch (cause) {
    const code = cause instanceof Error && 'code' in cause ? cause.code : undefined;
    // macOS returns EPERM if only zombies are left in the group.
    if (code === 'ESRCH' || code === 'EPERM') return false;
    throw cause;
  }
}

/** Signals a detached child and the processes that it has started. On Windows, it only reaches the child. */
export function killProcessGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  if (process.platform === 'win32' || !signalProcessGroup(child.pid, signal)) child.kill(signal);
}
