import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { checkOut } from '../../src/integrations/tasks/git/clone.ts';
import { digestOfBytes } from '../../src/git/diff.ts';
import { pushCommit } from '../../src/git/push.ts';
import { listRewritten, treeDigest } from '../../src/integrations/tasks/git/tree.ts';
import { createGitWorld, writeFiles, type Files, type GitWorld } from '../support/git-world.ts';

const branch = 'fix/cart';
const MERGE = 'git merge --no-ff --no-commit origin/main';
const RESOLVE = 'echo both > cart.js';

/** Creates a branch that conflicts with `main` in cart.js, unless `onMain` says otherwise. */
function createBranches(onMain: Files = { 'cart.js': 'theirs\n', 'colleague.js': '1\n' }): GitWorld {
  const world = createGitWorld({ 'cart.js': '1\n', '.gitignore': '*.gen\n', lock: '1\n' });
  world.git(world.remote, 'branch', branch, 'main');
  world.pushElsewhere({ 'cart.js': 'ours\n' }, branch);
  world.pushElsewhere(onMain);
  return world;
}

async function startAgent(world: GitWorld) {
  const { base, change } = await world.clone({ branch });
  const { options, tree } = world;
  const merged = { ...base.mergesInto!, options };
  return {
    parents: `${base.commit} ${merged.commit}`,
    work: async (script: string, more: Parameters<typeof change>[1] = {}) => {
      execFileSync('sh', ['-c', `${script}; true`], { ...options, cwd: tree, stdio: 'ignore' });
      const made = await change({}, more);
      const diff = readFileSync(made.diffFile, 'utf8');
      const push = { ...made, remote: base.remote, branch, base: base.commit, diff: digestOfBytes(diff), merged };
      return {
        ...made,
        diff,
        push: async (other = {}) => (await pushCommit({ ...push, isFollowUp: true, ...other }, options))?.reason,
      };
    },
  };
}

it.each([
  ['left uncommitted', `${MERGE}; ${RESOLVE}`],
  ['committed and packed', `${MERGE}; ${RESOLVE}; git commit -am merge; git commit --allow-empty -m more; git gc`],
  ['replaced by a rebase', `git rebase origin/main; ${RESOLVE}; git add .; GIT_EDITOR=true git rebase --continue`],
])('pushes a merge that the agent has %s with both parents, and shows only its resolution', async (_, script) => {
  const world = createBranches();
  const { parents, work } = await startAgent(world);
  const { diff, merge, push } = await work(script);
  world.pushElsewhere({ 'later.js': '1\n' });

  expect(await push()).toBeUndefined();
  expect(world.git(world.remote, 'log', '-1', '--format=%P', branch)).toBe(parents);
  expect(world.git(world.remote, 'diff', '--name-only', `main...${branch}`)).toBe('cart.js');
  expect(merge).toMatchObject({ branch: 'main', conflicts: ['cart.js'] });
  expect(diff).toMatch(/^diff --git a\/cart.js .*\n-<{7} \w+\n-ours\n-={7}\n-theirs\n->{7} \w+\n\+both\n$/s);
});

it("refuses conflict markers, and shows a colleague's file that the merge drops", async () => {
  const { work } = await startAgent(createBranches());

  await expect(work(MERGE)).rejects.toThrow('conflict markers in cart.js');
  expect((await work(`${RESOLVE}; rm colleague.js`)).diff).toContain('b/colleague.js\ndeleted file');
});

it('keeps the ignored files, submodules and set-up files that a clean merge brings', async () => {
  const world = createBranches({ 'forced.gen': '1\n', lock: 'new\n' });
  const { git, folder, tree, gitFolder, options, root } = world;
  git(folder, 'pull');
  git(folder, 'update-index', '--add', '--cacheinfo', `160000,${'1'.repeat(40)},library`);
  git(folder, 'commit', '--message', 'Add a library');
  git(folder, 'push');
  const { work } = await startAgent(world);
  writeFiles(tree, { lock: 'by the set-up\n' });
  const setUp = await treeDigest({ tree, gitFolder }, options);

  const made = await work(`git checkout lock; ${MERGE}; echo 'by the set-up' > lock`, { setUp });
  const clean = path.join(root, 'clean');
  await checkOut({ ...made, gitFolder, into: clean }, options);

  expect(made.diff).toBe('');
  expect(await made.push()).toBeUndefined();
  expect(git(world.remote, 'diff', '--name-only', 'main', branch)).toBe('cart.js');
  expect(await listRewritten(made.commit, { tree: clean, gitFolder, setUp }, options)).toEqual([]);
});

it('makes no merge commit after an aborted merge, and starts no program of the clone', async () => {
  const world = createBranches();
  const trap = path.join(world.root, 'trap');
  const { work } = await startAgent(world);

  expect(await work(`${MERGE}; git merge --abort; ${RESOLVE}`)).not.toHaveProperty('merge');
  const settings = `git config core.fsmonitor 'touch ${trap}'; git config merge.x.driver 'touch ${trap}'`;
  expect(
    await work(`git checkout .; ${MERGE}; ${RESOLVE}; ${settings}; echo '* merge=x' > .gitattributes`),
  ).toHaveProperty('merge');
  expect(existsSync(trap)).toBe(false);
});

it('merges from a shallow checkout', async () => {
  const world = createBranches();
  rmSync(world.folder, { recursive: true });
  world.git(world.root, 'clone', '--depth=1', '--no-single-branch', `file://${world.remote}`, world.folder);
  const { work } = await startAgent(world);

  expect(await (await work(`${MERGE}; ${RESOLVE}`)).push()).toBeUndefined();
});

it('pushes no merge with another parent, over a new commit, or with a commit that its branch has lost', async () => {
  const world = createBranches();
  const { git, remote } = world;
  const { push, merge } = await (await startAgent(world)).work(`${MERGE}; ${RESOLVE}`);
  const later = { ...merge, remote, commit: world.pushElsewhere({ 'later.js': '1\n' }), options: world.options };
  const colleague = world.pushElsewhere({ 'other.js': '1\n' }, branch);

  expect(await push({ merged: later })).toContain('as the only commit on the base');
  expect(await push({ merged: undefined })).toContain('cannot be opened on its base');
  expect(await push()).toContain('was moved or deleted');
  git(remote, 'update-ref', 'refs/heads/main', 'main~2');
  expect(await push()).toContain('no longer has the merged commit');
  expect(git(remote, 'rev-parse', branch)).toBe(colleague);
});
