import { execFileSync, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/** The variable that marks all processes of a program, also those that have left its group and lost their parent. */
export const PROGRAM_MARK = 'MANDATE_PROGRAM';

interface Listed {
  readonly pid: number;
  readonly parent: number;
  readonly isMarked: boolean;
}

/** Returns the running processes that carry a program's mark, and their descendants. */
export function listDescendants(mark: string): number[] {
  const all = process.platform === 'linux' ? listFromProc(mark) : listFromPs(mark);
  const found = new Set(all.filter(({ isMarked }) => isMarked).map(({ pid }) => pid));
  for (const ancestor of found) for (const { pid, parent } of all) if (parent === ancestor) found.add(pid);
  return [...found];
}

export function signalEach(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has ended since it was listed.
    }
  }
}

/**
 * Returns shell code that kills the processes whose environment contains `prefix`, directly followed by the script's
 * `$2`. The two are separate, because `ps` also lists the script's own arguments.
 */
export function createKillScript(prefix: string): string {
  const list =
    process.platform === 'linux'
      ? `grep -lsF "${prefix}$2" /proc/[0-9]*/environ | cut -d/ -f3`
      : `ps -AEww -o pid=,command= | awk -v mark="$2" 'index($0, "${prefix}" mark) { print $1 }'`;
  return `for _ in 1 2 3; do kill -KILL $(${list}); done`;
}

const KILL_MARKED = `kill -KILL "-$1"; ${createKillScript(`${PROGRAM_MARK}=`)}`;
// A program may exit by itself when its input closes, and a wrapper such as `docker run` can only pass on SIGTERM.
const END_GROUP = 'sleep 1; kill -TERM "-$1" || exit; sleep 2; kill -KILL "-$1"';

/** Starts a process that ends a program if this process dies. Returns the function that dismisses it. */
export function startWatchdog(groupId: number, mark: string | undefined, searchPath = ''): () => void {
  // The input closes without a line only if this process has died.
  const script = `read -r _ && exit; ${mark === undefined ? END_GROUP : KILL_MARKED}`;
  const watchdog = spawn('/bin/sh', ['-c', script, 'sh', String(groupId), mark ?? ''], {
    cwd: '/',
    env: { PATH: `/usr/bin:/bin:${searchPath}` },
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  watchdog.on('error', () => undefined);
  watchdog.stdin.on('error', () => undefined);
  return () => void watchdog.stdin.end('\n');
}

function listFromProc(mark: string): Listed[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      const stat = readOrEmpty(`/proc/${pid}/stat`);
      const [state = '', parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      if (state === '' || state === 'Z') return [];
      const isMarked = readOrEmpty(`/proc/${pid}/environ`).includes(`${PROGRAM_MARK}=${mark}`);
      return [{ pid: Number(pid), parent: Number(parent), isMarked }];
    });
}

function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}

function listFromPs(mark: string): Listed[] {
  const lines = execFileSync('ps', ['-AEww', '-o', 'pid=,ppid=,command='], { encoding: 'utf8', maxBuffer: 2 ** 28 });
  return [...lines.matchAll(/^\s*(\d+)\s+(\d+) (.*)$/gm)].map(([, pid, parent, command = '']) => ({
    pid: Number(pid),
    parent: Number(parent),
    isMarked: command.includes(`${PROGRAM_MARK}=${mark}`),
  }));
}
