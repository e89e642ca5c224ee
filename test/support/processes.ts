// Asks `ps` and `lsof`, which Linux and macOS both have.
import { spawnSync } from 'node:child_process';

/** Returns whether a process has ended. A zombie has ended, too. */
export function isGone(pid: number): boolean {
  return ['', 'Z'].includes(stateOf(pid));
}

/** Returns the state of a process: `T` if it is paused, and an empty text if it does not exist. */
export function stateOf(pid: number): string {
  return ask('ps', '-o', 'stat=', '-p', String(pid)).slice(0, 1);
}

/** Returns the command line of a process, followed by its environment. */
export function environmentOf(pid: number): string {
  return ask('ps', 'eww', '-o', 'command=', '-p', String(pid));
}

/** Returns the running processes whose working folder has this real path. */
export function listProcessesIn(folder: string): { pid: number; command: string }[] {
  return [...ask('lsof', '-w', '-d', 'cwd', '-F', 'pn').matchAll(/^p(\d+)\n(?:f.*\n)?n(.*)$/gm)]
    .filter(([, pid, cwd]) => cwd === folder && !isGone(Number(pid)))
    .map(([, pid = '']) => ({ pid: Number(pid), command: ask('ps', '-ww', '-o', 'command=', '-p', pid) }));
}

/** Returns the output of a program. Its exit code is 1 if it finds no process, so only complaints count as failures. */
function ask(program: string, ...args: string[]): string {
  const { error, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  if (error !== undefined) throw error;
  if (stdout === '' && stderr !== '') throw new Error(`${program} ${args.join(' ')} failed: ${stderr}`);
  return stdout.trim();
}
