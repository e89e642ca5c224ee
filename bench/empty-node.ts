import { spawn } from 'node:child_process';
import { once } from 'node:events';

export const EMPTY_NODE = 'bare is an empty Node process';

/** Returns how long a Node process takes that does nothing: the yardstick for what has no bare counterpart. */
export async function timeEmptyNode(): Promise<number> {
  const began = performance.now();
  await once(spawn(process.execPath, ['-e', '0'], { stdio: 'ignore' }), 'exit');
  return performance.now() - began;
}
