import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { readConfig } from '../../../src/config/config.ts';
import { isProcessAlive } from '../../../src/dev/is-alive.ts';
import { findDevServer } from '../../../src/dev/environment.ts';
import { PULL_BRANCH } from '../../support/fake-review.ts';
import { writeFiles } from '../../support/git-world.ts';
import { until } from '../../support/until.ts';
import { runHosted } from '../support/hosts.ts';
import { createPullWorld, MERGE_AND_FIX } from '../support/pull-request.ts';

it('pushes the answer to a pull request once if Mandate is killed during the push', async () => {
  const world = await createPullWorld([MERGE_AND_FIX]);
  const { root, folder, remote, git, env } = world;
  const parents = world.addFeedback();
  const [pushes, released] = [path.join(root, 'pushes'), path.join(root, 'released')];
  // The remote holds the push until Mandate is dead, or the test is over.
  const hook = `#!/bin/sh\ncat >> ${pushes}\nwhile [ -e ${pushes} ] && [ ! -e ${released} ]; do sleep 0.1; done\n`;
  writeFiles(remote, { 'hooks/pre-receive': hook }, 0o755);
  const mandate = (...args: string[]) => runHosted(args, env, folder);
  const [runId = ''] = (await world.run(['--pr', '12', '--detach'])).stdout.split('\n');
  const requestId = await until(
    'the review',
    async () => /"requestId": ?"([^"]+)"/.exec((await mandate('inbox', '--json')).stdout)?.[1],
  );

  await mandate('approve', requestId);
  await until('the push', () => existsSync(pushes));
  const { pid } = (await findDevServer(readConfig(env)))!;
  process.kill(pid, 'SIGKILL');
  await until('the end of Mandate', () => !isProcessAlive(pid));
  writeFiles(root, { released: '' });
  const resumed = await mandate('run', '--resume', runId);

  expect(resumed).toMatchObject({ exitCode: 0 });
  expect(git(remote, 'log', '-1', '--format=%P', PULL_BRANCH)).toBe(parents);
  expect(readFileSync(pushes, 'utf8').trim().split('\n')).toHaveLength(1);
  expect(world.github.isMergeable()).toBe(true);
  expect(existsSync(path.join(root, 'turn-2'))).toBe(false);
});
