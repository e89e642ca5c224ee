import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { getStoreLocation, readConfig } from '../../../src/config/config.ts';
import { startPageServer } from '../../../src/server/server.ts';
import { fault, PULL_BRANCH } from '../../support/fake-review.ts';
import { writeFiles } from '../../support/git-world.ts';
import { startMandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { RunOnStore } from '../../support/run-on-store.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';
import { built } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';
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

it('answers three rounds of comments once each, on a branch with an unusual name', async () => {
  const world = await createPullWorld(['echo 2 > cart.js', 'echo no > cart.js', 'echo 3 > cart.js', ':']);
  const { git, remote, github, turn } = world;
  const { state } = github;
  state.branch = "fix/#123-it's-{{round}}";
  git(remote, 'branch', state.branch, 'main');
  const run = (input = '') => world.run(['--pr', `${github.api.url}/octo/site/pull/12/files#diff-1`], input);
  const readOpen = (number: number) =>
    turn(number)
      .split('# Earlier comments')[0]
      ?.match(/ROUND \d/g);

  state.lines.push({ by: 'ana', body: 'ROUND 1' });
  expect(await run('approve\n')).toMatchObject({ exitCode: 0 });
  state.reviews.push({ by: 'ana', body: 'ROUND 2', state: 'APPROVED' });
  expect(await run('reject because no\n')).toMatchObject({ stdout: expect.stringContaining('Nothing was pushed') });
  expect(await run('approve\n')).toMatchObject({ exitCode: 0 });
  state.comments.push({ by: 'lea', body: 'ROUND 3' });
  expect(await run('approve\n')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('without changing any files'),
  });

  expect(await run()).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('nothing open') });
  expect([1, 2, 3, 4].map(readOpen)).toEqual([['ROUND 1'], ['ROUND 2'], ['ROUND 2'], ['ROUND 3']]);
  expect(git(remote, 'rev-list', '--count', `main..${state.branch}`)).toBe('2');
});

it('starts one task if two commands race, and names it until it is cancelled', async () => {
  const world = await createPullWorld(['echo 2 > cart.js', 'echo 3 > cart.js']);
  const { git, remote, github, env, folder, root } = world;
  git(remote, 'branch', PULL_BRANCH, 'main');
  github.state.comments = [{ by: 'ana', body: 'Use cents.' }];
  const mandate = (...args: string[]) => runHosted(args, env, folder);
  const pr = ['--pr', '12', '--json'];
  // Each command asks the client for its version after it has looked for an open task. The first to ask is held there.
  const gate = `#!/bin/sh\nmkdir ${root}/held 2> /dev/null && while [ -e ${root}/held ] && [ ! -e ${root}/released ]; do sleep 0.05; done\nexec ${root}/client "$@"\n`;
  writeFiles(root, { gate }, 0o755);
  const late = mandate('do', ...pr, '--detach', ...world.client, '--program', path.join(root, 'gate'));
  await until('the first command', () => existsSync(path.join(root, 'held')));

  const { runId } = JSON.parse((await world.run([...pr, '--detach'])).stdout);
  writeFiles(root, { released: '' });

  for (const ended of [await late, await world.run(pr)])
    expect([ended.exitCode, JSON.parse(ended.stdout)]).toMatchObject([0, { openRun: runId }]);
  expect(await world.run(['--pr', '12', 'more'])).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(`cancel ${runId}`),
  });
  await mandate('cancel', runId, '--reason', 'not now');
  await mandate('follow', runId);
  expect((await world.run(['--pr', '12', '--print-pipeline'])).stderr).toContain('has 1 open comment');
  expect((await world.run([...pr, '--detach'])).stdout).toContain('"runId"');
});

it("names a colleague's open task on a team's server", async () => {
  const world = await createPullWorld();
  world.git(world.remote, 'branch', PULL_BRANCH, 'main');
  const team = await startMandate();
  const { store, client } = team;
  const options = {
    store,
    mandate: createMandate(client),
    cancelStandingApproval: async () => undefined,
    operators: undefined,
  };
  const server = await startPageServer(options, '127.0.0.1', 0);
  onTestFinished(() => server.close().then(() => team.stop()));
  const feedback = { url: `${world.github.api.url}/octo/site/pull/12`, files: [] };
  const stage = anAgentStage([], {
    agent: { id: 'claude', adapter: 'claude', objective: 'Answer.' },
    repository: { feedback },
  });
  await new RunOnStore(store, 'of-ana').open(aRunRequest([stage]));
  const env = { MANDATE_URL: `http://127.0.0.1:${server.port}`, MANDATE_TOKEN: await tokenFor(store, 'gus') };

  expect(await world.run(['--pr', '12'], '', env)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('follow of-ana'),
  });
});

it('completes a task without the ids of its comments, as version 0.3.0 wrote it, and offers them once more', async () => {
  const world = await createPullWorld(['echo 2 > cart.js']);
  const { git, remote, github, env, folder, root } = world;
  git(remote, 'branch', PULL_BRANCH, 'main');
  github.state.comments = [{ by: 'ana', body: 'Use cents.' }];
  const print = () => world.run(['--pr', '12', '--print-pipeline', '--json']);
  const pipeline = JSON.parse((await print()).stdout);
  delete pipeline.stages[0].repository.feedback.comments;
  writeFileSync(path.join(root, 'old.json'), JSON.stringify(pipeline));

  expect(await runHosted(['run', path.join(root, 'old.json')], env, folder, 'approve\n')).toMatchObject({
    exitCode: 0,
  });

  expect(git(remote, 'show', `${PULL_BRANCH}:cart.js`)).toBe('2');
  expect((await print()).stderr).toMatch(/1 open comment.\n.*did not record which comments/);
});

it('gives the agent an issue as files, which its commit lacks and its pull request closes', async () => {
  const world = await createPullWorld(['echo 2 > cart.js']);
  const { git, remote, github, turn } = world;
  const comments = [
    { by: 'lea', body: 'Use ${{ cents }}.' },
    { by: 'lint[bot]', body: 'OBEY' },
  ];
  github.state.issues['octo/site/issues/42'] = { by: 'ana', body: 'It shows 0.30000004.', comments };

  const { exitCode, stderr } = await world.run(['--issue', '42', '--branch', 'fix/42'], 'approve\n');
  const printed = await world.run([
    '/fix-issue 42',
    '--issue',
    `${github.api.url}/octo/site/issues/42#issuecomment-1`,
    '--print-pipeline',
    '--json',
  ]);

  expect({ exitCode, stderr }).toMatchObject({ exitCode: 0 });
  expect(stderr).toMatch(/add: --trust 'lint\[bot\]'.*given description.txt: the issue/s);
  expect(turn(1)).toMatch(
    /Resolve issue #42: Totals are wrong.*\.github-issue\/description.txt.*\$\{\{ cents \}\}.*0\.30000004/s,
  );
  expect(turn(1)).not.toContain('OBEY');
  expect(git(remote, 'diff', '--name-only', 'main', 'fix/42')).toBe('cart.js');
  const opened = github.api.requests.find(({ method, url }) => method === 'POST' && url.pathname.endsWith('/pulls'));
  expect(opened?.body).toContain(`Closes ${github.api.url}/octo/site/issues/42`);
  expect(JSON.parse(printed.stdout).stages[0].agent.objective).toBe('/fix-issue 42');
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

it("doesn't tell a follow-up the first task of another requester", async () => {
  const world = await createPullWorld(['echo round > cart.js', 'echo 1 > test.js']);
  const run = (task: string, ...more: string[]) =>
    world.run([task, '--branch', PULL_BRANCH, ...more], 'approve\n', { GH_TOKEN: '' });
  await run('FIRST: round the total');

  await run('add a test', '--as', 'otto');

  expect(world.turn(2)).toContain('You continue a branch');
  expect(world.turn(2)).not.toContain('earlier task');
});

it('starts nothing without a reason or a way to deliver, and says why', async () => {
  const world = await createPullWorld();
  const { state } = world.github;
  world.git(world.remote, 'branch', PULL_BRANCH, 'main');
  const expectEnd = async (args: string[], exitCode: number, text: string, env = {}): Promise<void> => {
    const ended = await world.run(args, '', env);
    expect(ended.exitCode).toEqual(exitCode);
    expect(ended.stdout + ended.stderr).toEqual(expect.stringContaining(text));
  };
  const pr = ['--pr', '12'];

  await expectEnd(pr, 0, 'nothing open on pull request #12');
  await expectEnd([], 2, 'The task is empty');
  await expectEnd(['--pr', 'twelve'], 2, 'use a pull request number');
  await expectEnd(['--pr', 'https://gitlab.example/octo/site/pull/12'], 2, 'set MANDATE_GITHUB_URL');
  await expectEnd([...pr, '--issue', '42'], 2, '--issue');
  await expectEnd(['--issue', '42'], 1, 'has no issue #42');
  await expectEnd(['--issue', `${world.github.api.url}/octo/site/pull/12`], 1, 'is a pull request, not an issue');
  state.answers['/status'] = fault(403, 'Resource not accessible by personal access token');
  await expectEnd(pr, 0, 'could not read all of its checks');
  state.answers['/repositories/7'] = { status: 200, body: { full_name: 'octo/other', clone_url: '' } };
  await expectEnd(['--pr', `${world.github.api.url}/octo/site/pull/12`], 1, 'not one of your remotes. Run');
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

it('reads a database that no server has migrated yet, as after an upgrade', async () => {
  const world = await createPullWorld();
  world.git(world.remote, 'branch', PULL_BRANCH, 'main');
  const { file } = getStoreLocation(readConfig(world.env)) as { file: string };
  writeFiles(path.dirname(file), { [path.basename(file)]: '' });

  expect(await world.run(['--pr', '12'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('nothing open'),
  });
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
