import { readFileSync, readlinkSync } from 'node:fs';

export function isProcessAlive(pid: number): boolean {
  // The ID 0 means the group of this process.
  if (!(pid > 0)) return false;
  try {
    process.kill(pid, 0);
    return !isZombie(pid);
  } catch (error) {
    // The process is running but belongs to another user.
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

/** Returns a name that differs between containers. Only processes with the same one can compare their IDs. */
export function readPidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    // Only Linux has such namespaces.
    return '';
  }
}

/** Returns whether a process has ended but still has an ID. Many containers never remove such processes. */
function isZombie(pid: number): boolean {
  try {
    return /^\d+ \(.*\) Z/s.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    // Only Linux has this file.
    return false;
  }
}
