import { readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { findBase, listWarnings } from '../../src/integrations/tasks/git/base.ts';
import { digestOfBytes } from '../../src/git/diff.ts';
import { findForge, findFormUrl } from '../../src/git/forge.ts';
import { hasCommit, pushCommit, requirePushable } from '../../src/git/push.ts';
import { pushRemoteOf } from '../../src/policy/agent/delivery.ts';
import { createGitWorld, type GitWorld } from '../support/git-world.ts';

const branch = 'fix/größe#12';

async function prepare({ clone, folder, options }: GitWorld) {
  const { base, change } = await clone({ branch });
  await requirePushable({ folder, base, branch }, options);
  const { commit, bundleFile, diffFile } = await change({ 'cart.js': '2\n' });
  const push = {
    remote: pushRemoteOf(base),
    branch,
    base: base.commit,
    commit,
    diff: digestOfBytes(readFileSync(diffFile)),
    bundleFile,
    isFollowUp: base.mergesInto && (true as const),
    upstream: base.pushRemote === undefined ? undefined : { remote: base.remote, options },
  };
  return { base, commit, push: async () => (await pushCommit(push, options))?.reason };
}

function createWorldWithBranch(): GitWorld & { readonly tip: string } {
  const world = createGitWorld();
  world.git(world.remote, 'branch', branch, 'main');
  return { ...world, tip: world.pushElsewhere({ 'first.js': '1\n' }, branch) };
}

/** The world's remote becomes `upstream`, and `origin` is a fork of it. */
function createFork(): GitWorld & { readonly fork: string } {
  const world = createGitWorld();
  const { git, root, folder, remote } = world;
  const fork = path.join(root, 'fork.git');
  git(root, 'clone', '--bare', remote, fork);
  git(folder, 'remote', 'rename', 'origin', 'upstream');
  git(folder, 'remote', 'add', 'origin', fork);
  git(folder, 'fetch', 'origin');
  return { ...world, fork };
}

describe('a follow-up', () => {
  it('adds one commit to the tip of its branch, and sees the branch that it is merged into', async () => {
    const world = createWorldWithBranch();
    const { git, remote, tree, folder, options, tip } = world;
    const main = world.pushElsewhere({ 'other.js': '1\n' });

    const { base, commit, push } = await prepare(world);

    expect(base).toMatchObject({ branch, commit: tip, mergesInto: { branch: 'main', commit: main } });
    expect(await listWarnings(folder, base, options)).toEqual([]);
    expect(git(tree, 'diff', '--name-only', 'origin/main...HEAD')).toBe('first.js');
    expect(await push()).toBeUndefined();
    expect(git(remote, 'rev-parse', branch, `${branch}~`)).toBe(`${commit}\n${tip}`);
    const later = world.pushElsewhere({ 'later.js': '1\n' }, branch);
    expect(await hasCommit(remote, later, commit, options)).toBe(true);
    expect(await hasCommit(remote, main, commit, options)).toBe(false);
  });

  it('leaves a branch alone that was moved, rewound or deleted', async () => {
    const world = createWorldWithBranch();
    const { git, remote } = world;
    const { push } = await prepare(world);
    const tips = (): string => git(remote, 'for-each-ref');

    for (const move of [
      () => world.pushElsewhere({ 'theirs.js': '1\n' }, branch),
      () => git(remote, 'branch', '--force', branch, 'main'),
      () => git(remote, 'branch', '-D', branch),
    ]) {
      move();
      const before = tips();
      expect(await push()).toMatch(/was moved or deleted after the agent started/);
      expect(tips()).toBe(before);
    }
  });

  it('never goes to the default branch, even if its branch becomes that', async () => {
    const world = createWorldWithBranch();
    const { git, folder, remote, options, tip } = world;
    await expect(findBase({ folder, branch: 'main' }, options)).rejects.toThrow(/default branch of origin.*--branch/);
    expect(await findBase({ folder, branch, base: branch }, options)).toMatchObject({ mergesInto: { branch: 'main' } });
    const { push } = await prepare(world);

    git(remote, 'symbolic-ref', 'HEAD', `refs/heads/${branch}`);

    expect(await push()).toMatch(/default branch/);
    expect(git(remote, 'rev-parse', branch)).toBe(tip);
  });
});

describe('in a fork', () => {
  it.each([
    ['remote.pushDefault', 'origin'],
    ['branch.main.pushRemote', 'origin'],
    ['remote.upstream.pushurl', '../fork.git'],
  ])('%s chooses where the branch goes, though the fork lacks the base', async (setting, value) => {
    const world = createFork();
    const { git, folder, remote, fork } = world;
    git(folder, 'config', 'remote.upstream.pushurl', 'DISABLED');
    git(folder, 'config', setting, value);
    world.pushElsewhere({ 'a.js': '1\n' });
    const main = world.pushElsewhere({ 'b.js': '1\n' });

    const { base, commit, push } = await prepare(world);

    expect(base).toMatchObject({ remote, commit: main, pushRemote: fork });
    expect(await push()).toBeUndefined();
    expect(git(fork, 'rev-parse', branch)).toEqual(commit);
    expect(git(remote, 'branch', '--list', branch)).toBe('');
    expect(await findBase({ folder, branch }, world.options)).toMatchObject({
      remote: fork,
      commit,
      mergesInto: { remote },
    });
  });

  it('a follow-up goes where its branch was pushed, also from another branch', async () => {
    const { git, folder, remote, fork, options, commit } = createFork();
    git(folder, 'switch', '--create', branch);
    const tip = commit({ 'first.js': '1\n' });
    git(folder, 'push', '--set-upstream', 'origin', branch);
    git(folder, 'switch', 'main');
    git(folder, 'branch', '--track', 'new', 'origin/main');

    expect(await findBase({ folder, branch }, options)).toMatchObject({
      remote: fork,
      commit: tip,
      mergesInto: { remote },
      pushName: 'origin',
    });
    expect(pushRemoteOf(await findBase({ folder, branch: 'new' }, options))).toBe(remote);
  });

  it('a disabled push address is not bypassed', async () => {
    const world = createFork();
    world.git(world.folder, 'config', 'remote.upstream.pushurl', 'DISABLED');
    await expect(prepare(world)).rejects.toThrow(/doesn't accept pushes.* DISABLED.*remote\.pushDefault/);
  });

  it('the work starts from upstream, unless the fork has commits of its own or is named', async () => {
    const { git, folder, remote, fork, options, commit, pushElsewhere } = createFork();
    git(folder, 'branch', '--set-upstream-to', 'origin/main');
    pushElsewhere({ 'a.js': '1\n' });

    expect(await findBase({ folder }, options)).toMatchObject({ remote, pushRemote: fork, pushName: 'origin' });
    expect(await findBase({ folder, remote: 'origin' }, options)).toMatchObject({ remote: fork });
    commit({ 'ours.js': '1\n' });
    git(folder, 'push');
    expect(await findBase({ folder }, options)).toMatchObject({ remote: fork });
  });

  it('the form for the pull request is that of upstream', () => {
    const [fork, upstream] = ['git@github.com:ana/shop.git', 'https://github.com/acme/shop'].map(findForge);
    expect(fork && findFormUrl(fork, 'main', 'fix#1', upstream)).toBe(
      'https://github.com/acme/shop/compare/main...ana:fix%231?expand=1',
    );
  });
});
