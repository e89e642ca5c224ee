import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { endProcessGroup } from '../../../src/agent-runtime/command/process.ts';

it('waits until killed processes are gone', async () => {
  // Job control gives the child its own group. The parent ignores its child for a second, so that the killed child remains as a zombie.
  const stubborn = `trap '' TERM; echo $$; while :; do sleep 0.05; done`;
  const parent = spawn('bash', ['-c', `set -m; sh -c "$0" & exec sleep 1`, stubborn]);
  const [groupId] = await once(parent.stdout, 'data');

  await endProcessGroup(Number(groupId), 50);

  expect(() => process.kill(-Number(groupId), 0)).toThrow('ESRCH');
});
