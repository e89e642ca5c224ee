import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { renameSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { approved, postsOf, startDeliveryWorld } from '../../../support/delivery-world.ts';
import { until } from '../../../support/until.ts';

const FIX = { 'cart.js': 'const total = 2;\n' };

describe('a delivery', () => {
  it('pushes 200 files and a binary of 20 MB and opens a draft, with one approval and no warning', async () => {
    const world = await startDeliveryWorld({ token: 'GH_TOKEN' });
    const texts = Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`src/${index}.js`, `${index}\n`]));
    const { change, deliver } = await world.work({ ...texts, 'video.bin': randomBytes(20 * 2 ** 20) });

    const delivery = deliver();
    const { question } = await world.requestOf('push-1');
    expect(world.tipOf(world.branch)).toBe('');
    const result = await approved(world, delivery);

    expect(result).toEqual({
      push: expect.objectContaining({ outcome: 'completed' }),
      note: expect.stringMatching(/Pull request: http.*\/octo\/site\/pull\/1$/),
    });
    expect(world.tipOf(world.branch)).toBe(change.commit);
    expect(world.github.pulls).toEqual([
      {
        title: 'Round to cents',
        head: world.branch,
        base: 'main',
        draft: true,
        body: expect.stringContaining(change.summary),
      },
    ]);
    expect(question.approval.status).toBe('pending');
    expect((await world.stateOf('pull-request-1'))?.question).toBeUndefined();
    expect(await world.mandate.recorded(world.runId)).not.toContain('proposal.judged');
    expect(await deliver()).toEqual(result);
    expect(postsOf(world)).toBe(1);
  });

  it.each([
    ['without a token', {}, /GH_TOKEN/],
    [
      'if the repository is not allowed',
      { token: 'GITHUB_TOKEN', env: { MANDATE_GITHUB_REPOS: 'octo/docs' } },
      /MANDATE_GITHUB_REPOS/,
    ],
  ] as const)('ends with the push and a link %s', async (_, options, cause) => {
    const world = await startDeliveryWorld(options);
    const { deliver } = await world.work(FIX);

    const result = await approved(world, deliver());

    const url = `${world.github.remote.replace(/\.git$/, '')}/compare/main...${world.branch}?expand=1`;
    expect(result?.push).toMatchObject({ outcome: 'completed', receipt: { url, note: expect.stringMatching(cause) } });
    expect(result?.note).toContain(url);
    expect(JSON.stringify((await world.stateOf('push-1'))?.question)).toContain('open the pull request yourself');
    expect(await world.stateOf('pull-request-1')).toBeUndefined();
    expect(world.github.requests).toEqual([]);
  });

  it('delivers the second round after requested changes, on a base that has moved', async () => {
    const world = await startDeliveryWorld({ token: 'MANDATE_GITHUB_TOKEN' });
    const first = (await world.work(FIX)).deliver();
    const reason = 'Request changes: use 3';
    await (await world.requestOf('push-1')).handle.signal('reject', { by: 'ana', reason });
    expect(await first).toEqual({ push: expect.objectContaining({ outcome: 'rejected' }) });
    const main = world.pushElsewhere({ 'other.js': '1\n' });
    world.github.refuseDrafts();

    const { change, deliver } = await world.work({ 'cart.js': 'const total = 3;\n' }, { round: 2 });
    await approved(world, deliver(), 'push-2');

    expect(JSON.stringify((await world.stateOf('push-2'))?.question)).toContain('base branch has moved');
    expect(world.tipOf(world.branch)).toEqual(change.commit);
    expect(world.tipOf('main')).toEqual(main);
    expect(world.github.pulls).toMatchObject([{ draft: false }]);
  });

  it('opens the pull request as the approver edited it', async () => {
    const world = await startDeliveryWorld({ token: 'GH_TOKEN' });
    const delivery = (await world.work(FIX)).deliver();
    const pullRequest = { repo: 'octo/site', base: 'main', title: 'Fix the cart', body: 'Edited.' };

    await (await world.requestOf('push-1')).handle.signal('approve', { by: 'ana', edits: { pullRequest } });
    await delivery;

    expect(world.github.pulls).toMatchObject([{ title: 'Fix the cart' }]);
  });

  it('waits while the remote is unreachable, and keeps the approval', async () => {
    const world = await startDeliveryWorld();
    const { change, deliver } = await world.work(FIX);
    const delivery = deliver();
    const { handle } = await world.requestOf('push-1');
    renameSync(world.remote, `${world.remote}.away`);

    await handle.signal('approve', 'ana');
    const deferred = await until('the delay', async () => (await world.stateOf('push-1'))?.draft?.deferred);
    renameSync(`${world.remote}.away`, world.remote);
    await delivery;

    expect(deferred.reason).toContain('git ls-remote');
    expect(world.tipOf(world.branch)).toBe(change.commit);
  });

  it("looks the pull request up if GitHub's answer is lost, and posts once", async () => {
    const world = await startDeliveryWorld({ token: 'GH_TOKEN' });
    world.github.mishap({ done: true, instead: 'cut' });

    const result = await approved(world, (await world.work(FIX)).deliver());

    expect(result?.note).toMatch(/\/octo\/site\/pull\/1$/);
    expect(postsOf(world)).toBe(1);
    expect(world.github.pulls.length).toBe(1);
  });

  it('keeps the push and gives the link if GitHub refuses the pull request', async () => {
    const world = await startDeliveryWorld({ token: 'GH_TOKEN' });
    world.github.mishap({ done: false, instead: { status: 403, body: { message: 'Resource not accessible' } } });

    const result = await approved(world, (await world.work(FIX)).deliver());

    expect(result?.push.outcome).toBe('completed');
    expect(result?.note).toMatch(/not opened: .*Resource not accessible.*\/compare\/main\.\.\./);
  });
});

describe('a follow-up', () => {
  const existing = 'fix/cart';
  const earlier = { title: 'Round', body: 'By a person.', head: existing, base: 'release', draft: false };

  it.each([
    ['reuses the open pull request of its branch', earlier, 1],
    ['opens a pull request if that of its branch is closed', { ...earlier, state: 'closed' as const }, 2],
  ])('%s', async (_, pull, count) => {
    const world = await startDeliveryWorld({ token: 'GH_TOKEN', existing });
    world.github.pulls.push(pull);
    const { change, deliver } = await world.work(FIX);

    const result = await approved(world, deliver());

    expect(JSON.stringify(await world.stateOf('push-1'))).toContain('Add a commit to fix/cart of octo/site');
    expect(result?.note).toMatch(new RegExp(`^Added a commit to fix/cart.*/pull/${count}$`));
    expect(world.tipOf(existing)).toEqual(change.commit);
    expect(world.github.pulls.length).toEqual(count);
  });

  it("keeps a colleague's rewritten branch, and prints a command that adds only its own commit", async () => {
    const world = await startDeliveryWorld({ token: 'GH_TOKEN', existing });
    const { git, folder, remote, options } = world;
    const work = await world.work(FIX);
    const delivery = work.deliver();
    await world.requestOf('push-1');
    git(folder, 'mv', 'cart.js', 'total.js');
    git(folder, 'commit', '--amend', '--message', 'Theirs');
    git(folder, 'push', '--force', remote, `HEAD:${existing}`);
    const theirs = world.tipOf(existing);

    const result = await approved(world, delivery);

    expect(world.tipOf(existing)).toEqual(theirs);
    expect(world.github.requests).toEqual([]);
    const command = /was moved.*To add the commit yourself: (.*)/.exec(result?.push.reason ?? '')?.[1];
    const script = `mandate() { cat '${work.bundle.path}'; }; ${command}`;
    execFileSync('sh', ['-c', script], { ...options, cwd: folder, stdio: 'pipe' });
    expect(git(remote, 'log', '--format=%s', existing)).toBe('Round to cents\nTheirs');
    expect(git(remote, 'ls-tree', '--name-only', existing)).toBe('total.js');
  });
});

it("opens a fork's pull request in its upstream, with the task and the template", async () => {
  const world = await startDeliveryWorld({ token: 'GH_TOKEN', isFork: true });
  const { change, deliver } = await world.work(FIX);
  world.github.mishap({ done: true, instead: 'cut' });

  const result = await approved(world, deliver({ change: { ...change, template: '- [ ] Tested\n/lgtm' } }));

  expect(result?.note).toMatch(/\/octo\/site\/pull\/1$/);
  expect(world.tipOf(`ana:${world.branch}`)).toEqual(change.commit);
  expect(world.tipOf(world.branch)).toBe('');
  expect(world.github.pulls).toMatchObject([
    {
      head: `ana:${world.branch}`,
      base: 'main',
      body: expect.stringMatching(/> Round the total\.\n\nI created.*\n\n- \[ \] Tested$/),
    },
  ]);
});

it.each([
  ['a new branch', {}],
  ['a follow-up', { existing: 'fix/cart' }],
])('retries the pull request of %s while GitHub refuses connections', async (_name, options) => {
  const world = await startDeliveryWorld({ token: 'GH_TOKEN', ...options });
  const { deliver } = await world.work(FIX);
  await world.github.close();

  await approved(world, deliver());

  expect((await world.stateOf('pull-request-1'))?.draft?.error).toMatch(/3 attempts.*ECONNREFUSED/);
});
