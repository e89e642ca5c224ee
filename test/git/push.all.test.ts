import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { digestOfBytes } from '../../src/git/diff.ts';
import { findForge, findFormUrl } from '../../src/git/forge.ts';
import { pushCommit, requirePushable } from '../../src/git/push.ts';
import { addAccess } from '../../src/git/remote.ts';
import { findClosedPort } from '../support/closing-server.ts';
import { serveGit } from '../support/git-server.ts';
import { createGitWorld, writeFiles, type GitWorld } from '../support/git-world.ts';

const branch = 'mandate/fix';

async function preparePush({ clone, git, remote }: GitWorld) {
  const { base, change } = await clone();
  const { commit, bundleFile, diffFile } = await change({ 'cart.js': '2\n' });
  const diff = digestOfBytes(readFileSync(diffFile));
  return {
    base,
    push: { remote: base.remote, branch, base: base.commit, commit, diff, bundleFile },
    tip: () => git(remote, 'for-each-ref', '--format=%(objectname)', `refs/heads/${branch}`),
  };
}

/** Serves the remote with git's own HTTP program. Pushes need `ana:secret`. Returns host and path. */
async function serveRemote({ root, options }: GitWorld): Promise<string> {
  return `${await serveGit({ root, env: options.env, login: 'ana:secret' })}/shop.git`;
}

describe('pushCommit', () => {
  it('never moves a branch that has appeared since the check', async () => {
    const world = createGitWorld();
    const { push, tip } = await preparePush(world);
    world.git(world.remote, 'branch', branch, 'main');

    expect((await pushCommit(push, world.options))?.reason).toMatch(/mandate\/fix exists/);
    expect(tip()).toBe(push.base);
  });

  it('refuses a second commit in the bundle, and a base that the remote lacks', async () => {
    const world = createGitWorld();
    const { push, tip } = await preparePush(world);
    const hidden = world.commit({ 'secret.txt': '1\n' });
    const commit = world.commit({ 'cart.js': '2\n' });
    world.git(world.folder, 'bundle', 'create', push.bundleFile, 'origin/main..main');

    expect((await pushCommit({ ...push, commit }, world.options))?.reason).toMatch(/only commit on the base/);
    expect((await pushCommit({ ...push, commit, base: hidden }, world.options))?.reason).toMatch(
      /does not have the base/,
    );
    expect(tip()).toBe('');
  });

  it.each(['http', 'git'])('fails temporarily if it cannot connect to the remote over %s', async (protocol) => {
    const world = createGitWorld();
    const { push } = await preparePush(world);
    const remote = `${protocol}://127.0.0.1:${await findClosedPort()}/site.git`;

    expect(await pushCommit({ ...push, remote }, world.options)).toMatchObject({ isTemporary: true });
    expect(await pushCommit({ ...push, upstream: { remote, options: world.options } }, world.options)).toMatchObject({
      isTemporary: true,
    });
  });

  it('fails for good if the remote is missing, or refuses because of a connection of its own', async () => {
    const world = createGitWorld();
    const { push } = await preparePush(world);
    writeFiles(world.remote, { 'hooks/pre-receive': '#!/bin/sh\necho Could not resolve host ci\nexit 1\n' }, 0o755);

    for (const remote of [push.remote, `${push.remote}-missing`]) {
      const refusal = await pushCommit({ ...push, remote }, world.options);

      expect(refusal).toBeDefined();
      expect(refusal?.isTemporary).toBeFalsy();
    }
  });

  it('reports why the remote refuses', async () => {
    const world = createGitWorld();
    const { push } = await preparePush(world);
    writeFiles(world.remote, { 'hooks/pre-receive': '#!/bin/sh\necho Commits must be signed\nexit 1\n' }, 0o755);
    expect((await pushCommit(push, world.options))?.reason).toMatch(/refused the push.*Commits must be signed/);
  });

  it('does not claim a failure if the connection breaks during the push', async () => {
    const world = createGitWorld();
    const { push } = await preparePush(world);
    writeFiles(world.remote, { 'hooks/pre-receive': '#!/bin/sh\nkill -9 $PPID\n' }, 0o755);
    await expect(pushCommit(push, world.options)).rejects.toThrow(/was interrupted/);
  });

  it.each(['address', 'helper'])("signs in with the checkout's credentials in its %s", async (place) => {
    const world = createGitWorld();
    const { folder, git, options } = world;
    const address = await serveRemote(world);
    git(folder, 'remote', 'set-url', 'origin', `http://${place === 'address' ? 'ana:secret@' : ''}${address}`);
    if (place === 'helper') git(folder, 'config', 'credential.helper', '!printf "username=ana\\npassword=secret\\n" #');
    const { base, push, tip } = await preparePush(world);
    world.pushElsewhere({ 'other.js': '1\n' });

    expect(base.remote).toBe(`http://${address}`);
    expect((await pushCommit(push, options))?.reason).toMatch(/cannot push.*git push --dry-run/);
    await requirePushable({ folder, base, branch }, options);
    expect(await pushCommit(push, await addAccess(folder, base.remote, options))).toBeUndefined();
    expect(tip()).toBe(push.commit);
  });
});

it('finds out before the work that a branch cannot be pushed', async () => {
  const world = createGitWorld();
  const { folder, remote, git, options } = world;
  git(folder, 'remote', 'set-url', 'origin', `http://${await serveRemote(world)}`);
  const { base } = await world.clone();
  const local = { folder, base: { ...base, remote }, branch };

  await expect(requirePushable({ folder, base, branch }, options)).rejects.toThrow(/cannot push.*without a prompt/);
  for (const name of ['HEAD', 'refs/tags/v1', '-f', 'a..b', 'a.lock', 'a b', 'mandate/'])
    await expect(requirePushable({ ...local, branch: name }, options)).rejects.toThrow(/must be a name/);
  await expect(requirePushable({ ...local, branch: 'main' }, options)).rejects.toThrow(/default branch/);
  git(remote, 'branch', 'mandate', 'main');
  await expect(requirePushable(local, options)).rejects.toThrow(/cannot create mandate\/fix beside it/);
});

it.each([
  ['git@github.com:acme/shop.git', 'https://github.com/acme/shop/compare/v1/a%23b...mandate/fix?expand=1'],
  ['git@github-work:acme/shop', 'https://github.com/acme/shop/compare/v1/a%23b...mandate/fix?expand=1'],
  [
    'https://gitlab.com/acme/web/shop.git',
    'https://gitlab.com/acme/web/shop/-/merge_requests/new?merge_request%5Bsource_branch%5D=mandate%2Ffix&merge_request%5Btarget_branch%5D=v1%2Fa%23b',
  ],
  [
    'git@bitbucket.org:acme/shop.git',
    'https://bitbucket.org/acme/shop/pull-requests/new?source=mandate%2Ffix&dest=v1%2Fa%23b',
  ],
  ['ssh://git@codeberg.org/acme/shop.git', 'https://codeberg.org/acme/shop/compare/v1/a%23b...mandate/fix'],
  ['git@git.example.com:acme/shop.git', undefined],
  ['/srv/shop.git', undefined],
])('links to the form for a pull request of %s', (remote, url) => {
  const forge = findForge(remote);
  expect(forge && findFormUrl(forge, 'v1/a#b', branch)).toBe(url);
});
