import { execa } from 'execa';

/** Returns the resident memory of a process and all its descendants, in millions of bytes. */
export async function readTreeMegabytes(root: number): Promise<number> {
  const { stdout } = await execa('ps', ['-A', '-o', 'pid=', '-o', 'ppid=', '-o', 'rss=']);
  return (sumTreeKib(stdout, root) * 1_024) / 1e6;
}

/** Each line of `table` has a process ID, its parent's ID and its size. */
export function sumTreeKib(table: string, root: number): number {
  const rows = table.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
  const own = rows.find(([pid]) => pid === root)?.[2];
  if (own === undefined) throw new Error(`Process ${root} ended before its memory was measured.`);
  const children = rows.filter(([, parent]) => parent === root);
  return children.reduce((sum, [pid = 0]) => sum + sumTreeKib(table, pid), own);
}
