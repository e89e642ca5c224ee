import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { endProcessGroup } from '../../../src/agent-runtime/command/process.ts';
import { bundleProgram } from '../../support/bundle-program.ts';
import { isGone } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

it('waits until killed processes are gone', async () => {
  // Job control gives the child its own group. The parent ignores its child for a second, so that the killed child remains as a zombie.
  const stubborn = `trap '' TERM; echo $$; while :; do sleep 0.05; done`;
  const parent = spawn('bash', ['-c', `set -m; sh -c "$0" & exec sleep 1`, stubborn]);
  const [groupId] = await once(parent.stdout, 'data');

  await endProcessGroup(Number(groupId), 50);

  expect(() => process.kill(-Number(groupId), 0)).toThrow('ESRCH');
});

describe.concurrent('when its worker is killed, a program outside the sandbox', () => {
  it.for([
    { behaviour: 'can exit once its input closes', script: 'echo $$; read -r _; : >closed', files: ['closed'] },
    {
      behaviour: 'gets SIGTERM along with its children',
      script: `trap ': >terminated' TERM; sleep 90 & echo $$ $!; wait`,
      files: ['terminated'],
    },
    { behaviour: 'is killed if it ignores SIGTERM', script: `trap '' TERM; sleep 90 & echo $$ $!; wait`, files: [] },
    { behaviour: 'is killed if it was halted', script: `echo $$; kill -STOP $$; : >resumed`, files: [] },
  ])('$behaviour', async ({ script, files }, { onTestFinished }) => {
    const cwd = await mkdtemp(path.join(tmpdir(), 'mandate-process-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    const program = await bundleProgram(new URL('children/worker.ts', import.meta.url));
    const worker = spawn(process.execPath, [program, script], { cwd });
    const [line] = await once(worker.stdout, 'data');
    const pids = String(line).split(' ').map(Number);

    worker.kill('SIGKILL');

    await until('the program to end', () => pids.every(isGone));
    expect(await readdir(cwd)).toEqual(files);
  });
});
