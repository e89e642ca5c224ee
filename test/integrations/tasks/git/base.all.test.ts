import { rmSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseRemoteAddress, removeCredentials } from '../../../../src/git/address.ts';
import { findBase, listWarnings } from '../../../../src/integrations/tasks/git/base.ts';
import { GitError } from '../../../../src/git/git.ts';
import { findTip } from '../../../../src/git/remote.ts';
import { createGitWorld, writeFiles } from '../../../support/git-world.ts';

const refusal = (text: RegExp): unknown =>
  expect.objectContaining({ name: GitError.name, message: expect.stringMatching(text) });

describe('findBase', () => {
  it('returns the tip of the remote from a subfolder, and fetches nothing', async () => {
    const { folder, remote, options, git, pushElsewhere } = createGitWorld({ 'src/cart.js': '1\n' });
    const commit = pushElsewhere({ 'new.js': '2\n' });

    const base = await findBase({ folder: path.join(folder, 'src') }, options);

    expect(base).toEqual({ remote, remoteName: 'origin', branch: 'main', commit });
    expect(await listWarnings(folder, base, options)).toEqual([]);
    expect(() => git(folder, 'cat-file', '-e', commit)).toThrow(/cat-file/);
  });

  it('accepts a base with the name of its remote', async () => {
    const { folder, options } = createGitWorld();
    expect(await findBase({ folder, base: 'origin/main' }, options)).toMatchObject({ branch: 'main' });
  });

  it('warns about uncommitted changes and unpushed commits', async () => {
    const { folder, options, commit } = createGitWorld();
    commit({ 'local.js': '1\n' });
    writeFiles(folder, { 'cart.js': 'changed\n' });

    const warnings = await listWarnings(folder, await findBase({ folder }, options), options);

    expect(warnings).toEqual([
      expect.stringMatching(/uncommitted.*cart\.js/),
      expect.stringMatching(/1 commit .*git push/),
    ]);
  });

  it('warns if the pushed work of the current branch is not in the base', async () => {
    const { folder, options, git, commit } = createGitWorld();
    git(folder, 'switch', '--create', 'feature');
    const tip = commit({ 'local.js': '1\n' });
    git(folder, 'push', '--set-upstream', 'origin', 'feature');

    const main = await findBase({ folder }, options);
    const feature = await findBase({ folder, base: 'feature' }, options);

    expect(await listWarnings(folder, main, options)).toEqual([
      expect.stringContaining('--base feature or --branch feature'),
    ]);
    expect(feature.commit).toBe(tip);
    expect(await listWarnings(folder, feature, options)).toEqual([]);
  });

  it('refuses a missing git, repository, remote or base, and names the next command', async () => {
    const { root, home, folder, remote, options, git } = createGitWorld();
    await expect(findBase({ folder }, { env: { PATH: home } })).rejects.toEqual(refusal(/git --version/));
    await expect(findBase({ folder: path.join(root, 'none') }, options)).rejects.toEqual(refusal(/does not exist/));
    await expect(findBase({ folder: home }, options)).rejects.toEqual(refusal(/git init/));
    await expect(findBase({ folder, remote: 'fork' }, options)).rejects.toEqual(
      refusal(/no remote fork; it has origin/),
    );
    await expect(findBase({ folder, base: 'next' }, options)).rejects.toEqual(refusal(/git push -u origin next/));
    git(remote, 'update-ref', '-d', 'refs/heads/main');
    await expect(findBase({ folder }, options)).rejects.toEqual(refusal(/is empty.*git push/));
    rmSync(remote, { recursive: true });
    await expect(findBase({ folder }, options)).rejects.toEqual(refusal(/cannot be read.*git ls-remote/));
    git(folder, 'remote', 'remove', 'origin');
    await expect(findBase({ folder }, options)).rejects.toEqual(refusal(/git remote add/));
  });

  it('ignores the repository that the environment names', async () => {
    const { folder, remote, options } = createGitWorld();
    const env = { ...options.env, GIT_DIR: remote };
    expect(await findBase({ folder }, { env })).toMatchObject({ remote });
  });
});

it('finds only the branch with exactly the given name', async () => {
  const { folder, remote, options, git } = createGitWorld();
  git(folder, 'push', 'origin', 'main:refs/heads/old/refs/heads/fix');
  expect(await findTip(remote, 'main', options)).toBe(git(folder, 'rev-parse', 'main'));
  expect(await findTip(remote, 'fix', options)).toBeUndefined();
});

it.each([
  ['https://user:p@ss@GitHub.com/acme/shop.git/', 'https://GitHub.com/acme/shop.git/'],
  ['https://token@github.com/acme/shop', 'https://github.com/acme/shop'],
  ['ssh://git:secret@github.com:22/acme/shop.git', 'ssh://git@github.com:22/acme/shop.git'],
  ['git@github.com:acme/shop.git', 'git@github.com:acme/shop.git'],
])('reads the address %s', (remote, clean) => {
  expect(removeCredentials(remote)).toBe(clean);
  expect(parseRemoteAddress(remote)).toEqual({ host: 'github.com', path: 'acme/shop' });
});

it.each(['/srv/shop.git', '../a:b', 'C:\\shop', 'file:///srv/shop.git'])('finds no host in %s', (remote) => {
  expect(parseRemoteAddress(remote)).toBeUndefined();
});
