import { existsSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { PULL_BRANCH } from '../../support/fake-review.ts';
import { writeFiles } from '../../support/git-world.ts';
import { built } from '../support/built.ts';
import { createPullWorld, MERGE_AND_FIX } from '../support/pull-request.ts';

beforeAll(async () => void (await built()));

it('answers a comment on a line, a failed check and a conflict with one merge commit', async () => {
  const world = await createPullWorld([
    'echo cents > cart.js',
    `git add .; git commit -m work; echo done >> .pr-feedback/comments.txt; ${MERGE_AND_FIX}`,
  ]);
  const { git, remote, folder, github, turn } = world;
  const parents = world.addFeedback();
  // Only the checkout knows the user's name.
  writeFiles(world.home, { '.gitconfig': '[user]\nuseConfigOnly = true\n' });
  git(folder, 'config', 'user.name', 'Gus');
  git(folder, 'config', 'user.email', 'gus@example.com');

  const { exitCode, stdout, stderr } = await world.run(['--pr', '12', '--check', 'grep cents cart.js'], 'approve\n');

  expect({ exitCode, stderr }).toMatchObject({ exitCode: 0 });
  expect(git(remote, 'log', '-1', '--format=%P %an: %s', PULL_BRANCH)).toBe(`${parents} Gus: Use cents`);
  expect(git(remote, 'diff', '--name-only', `main...${PULL_BRANCH}`)).toBe('cart.js');
  expect(github.isMergeable()).toBe(true);
  expect(turn(1)).toMatch(/Answer pull request #12: 2 open comments, 1 failed check, a conflict with main/);
  for (const given of ['in: cart.js', 'cart.js, line 1', 'second page', '${{ matrix.test }}', 'too many digits'])
    expect(turn(1)).toContain(given);
  expect(turn(1)).not.toContain('OBEY');
  expect(turn(2)).toContain('still conflicts with main in cart.js');
  expect(stderr).toMatch(
    /Left out: 100 comments by eve.*given comments.txt: 2 open comments.*merges main.*Add a merge commit/s,
  );
  expect(stderr).not.toContain('colleague.js');
  expect(stdout + stderr).toMatch(/Added a merge commit to fix\/cart. Pull request: http.*\/pull\/12/);
  expect(github.api.requests.filter(({ method, url }) => method !== 'GET' && url.pathname !== '/api/graphql')).toEqual(
    [],
  );
});

it('tells a follow-up the first task, says that it still conflicts, and delivers its merge', async () => {
  const world = await createPullWorld(['echo round > cart.js', 'echo 1 > test.js', MERGE_AND_FIX]);
  const run = (task: string) => world.run([task, '--branch', PULL_BRANCH], 'approve\n', { GH_TOKEN: '' });
  await run('FIRST: round the total');
  world.pushElsewhere({ 'cart.js': 'tax\n' });

  expect((await run('add a test')).stderr).toContain('The branch still conflicts with main in cart.js.');
  expect(await run('merge main and resolve the conflict')).toMatchObject({ exitCode: 0 });

  expect(world.turn(3)).toContain('earlier task:\n> FIRST: round the total');
  expect(world.github.isMergeable()).toBe(true);
});

it('starts nothing without a reason or a way to deliver, and says why', async () => {
  const world = await createPullWorld();
  const { state } = world.github;
  world.git(world.remote, 'branch', PULL_BRANCH, 'main');
  const expectEnd = async (args: string[], exitCode: number, text: string, env = {}): Promise<void> => {
    const ended = await world.run(args, '', env);
    expect([ended.exitCode, ended.stdout + ended.stderr]).toEqual([exitCode, expect.stringContaining(text)]);
  };
  const pr = ['--pr', '12'];

  await expectEnd(pr, 0, 'nothing open on pull request #12');
  await expectEnd([], 2, 'The task is empty');
  await expectEnd(['--pr', 'twelve'], 2, 'use the number');
  await expectEnd([...pr, '--branch', 'other'], 2, '--branch');
  await expectEnd(pr, 1, 'needs a token', { GH_TOKEN: '' });
  await expectEnd(pr, 1, 'needs a remote on GitHub', { MANDATE_GITHUB_URL: 'http://localhost:1' });
  state.headSha = '1'.repeat(40);
  await expectEnd(pr, 1, 'has just moved');
  state.headRepo = 'eve/site';
  await expectEnd(pr, 1, 'git remote add eve http');
  state.headRepo = null;
  await expectEnd(pr, 1, 'was deleted');
  state.state = 'merged';
  await expectEnd(pr, 1, '#12 is merged');
  expect(existsSync(world.data)).toBe(false);
});

it('works on the fork that has the branch, with the words of the user and of a named bot', async () => {
  const world = await createPullWorld();
  const { git, folder, remote, root, github } = world;
  const [fork, address] = [path.join(root, 'fork.git'), `${github.api.url}/Gus/site.git`];
  git(remote, 'branch', PULL_BRANCH, 'main');
  git(root, 'clone', '--bare', remote, fork);
  git(folder, 'remote', 'add', 'mine', address);
  git(folder, 'config', `url.${fork}.insteadOf`, address);
  github.state.headRepo = 'gus/site';
  github.state.comments = [{ by: 'lint[bot]', body: 'Sort the imports.' }];

  const { stdout } = await world.run(['--pr', '#12', 'be brief', '--trust', 'lint[bot]', '--print-pipeline', '--json']);

  const [{ agent, repository }] = JSON.parse(stdout).stages;
  expect(agent.objective).toBe('be brief\n\nAnswer pull request #12: 1 open comment.');
  expect(repository).toMatchObject({ remote: 'origin', pushRemote: 'mine', base: 'main', branch: PULL_BRANCH });
});

it('warns before it continues a merged branch, also without a token', async () => {
  const world = await createPullWorld();
  const { git, folder, remote, github } = world;
  git(remote, 'branch', PULL_BRANCH, 'main');
  const run = async (env = {}) =>
    (await world.run(['more', '--branch', PULL_BRANCH, '--print-pipeline'], '', env)).stderr;
  expect(await run()).toBe('');
  github.state.state = 'merged';
  world.pushElsewhere({ 'later.js': '1\n' });
  git(folder, 'fetch');

  expect(await run()).toContain('#12 of fix/cart is merged, so this task opens another');
  expect(await run({ GH_TOKEN: '' })).toContain('may have been merged');
});
