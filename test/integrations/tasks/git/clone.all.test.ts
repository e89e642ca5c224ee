import { createHash, randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkOut, createClone } from '../../../../src/integrations/tasks/git/clone.ts';
import { commitTree } from '../../../../src/integrations/tasks/git/commit.ts';
import { treeDigest } from '../../../../src/integrations/tasks/git/tree.ts';
import { createGitWorld, writeFiles } from '../../../support/git-world.ts';

const read = (...parts: string[]): string => readFileSync(path.join(...parts), 'utf8');

/** Lists what would show that a file was written, linked or added. */
function describeFiles(folder: string): unknown[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => {
    const { mtimeMs, nlink } = statSync(path.join(folder, name));
    return [name, mtimeMs, nlink];
  });
}

describe('createClone', () => {
  it('clones the base with its history, and nothing else of the unchanged checkout', async () => {
    const { folder, tree, git, commit, pushElsewhere, clone } = createGitWorld();
    const tip = pushElsewhere({ 'new.js': '2\n' });
    const unpushed = commit({ 'private.txt': 'mine\n' });
    const before = describeFiles(folder);

    await (await clone()).change({ 'cart.js': 'changed\n' });

    expect(describeFiles(folder)).toEqual(before);
    rmSync(folder, { recursive: true });
    expect(git(tree, 'rev-list', 'main').split('\n')).toEqual([tip, expect.any(String)]);
    expect(git(tree, 'remote')).toBe('');
    expect(git(tree, 'fsck')).toBe('');
    expect(git(tree, 'status', '--short')).toBe('M cart.js');
    expect(() => git(tree, 'cat-file', '-e', unpushed)).toThrow(/cat-file/);
  });

  it.each([['--depth=1'], ['--filter=blob:none']])('clones from a checkout made with %s', async (option) => {
    const { root, folder, remote, tree, git, pushElsewhere, clone } = createGitWorld();
    pushElsewhere({ 'cart.js': '2\n' });
    git(remote, 'config', 'uploadpack.allowFilter', 'true');
    rmSync(folder, { recursive: true });
    git(root, 'clone', option, `file://${remote}`, folder);
    pushElsewhere({ 'cart.js': '3\n' });
    const before = describeFiles(folder);

    const { change } = await clone();

    expect(read(tree, 'cart.js')).toBe('3\n');
    expect(git(tree, 'fsck')).toBe('');
    expect(await change({ 'cart.js': '4\n' })).toMatchObject({ files: 1 });
    expect(describeFiles(folder)).toEqual(before);
  });

  it('keeps the work when it runs again, also without the git folder', async () => {
    const { tree, gitFolder, options, clone } = createGitWorld();
    const { work, change } = await clone();
    writeFiles(tree, { 'new.js': '1\n' });

    await createClone(work, options);
    rmSync(gitFolder, { recursive: true });
    await createClone(work, options);

    expect(await change()).toMatchObject({ files: 1, added: 1, removed: 0 });
  });

  it('completes a clone that was interrupted', async () => {
    const { tree, gitFolder, clone } = createGitWorld();
    writeFiles(`${gitFolder}.partial`, { 'a/draft/HEAD': '' });
    writeFiles(`${tree}.partial`, { 'a/draft/.git/index.lock': '' });

    await clone();

    expect(readdirSync(path.dirname(tree))).toEqual(['git', 'tree']);
    expect(read(tree, 'cart.js')).toBe('const total = 1;\n');
  });
});

describe('commitTree', () => {
  it('returns nothing for an unchanged tree, whatever is ignored', async () => {
    const { home, tree, options, clone } = createGitWorld({ '.gitignore': '*.log\n', 'kept.log': '1\n' });
    writeFiles(home, { '.config/git/ignore': '*.swp\n' });
    const { work } = await clone();
    writeFiles(tree, { 'new.log': '1\n', 'cart.swp': '1\n' });
    expect(await commitTree(work, options)).toBeUndefined();
  });

  it.each(['sha1', 'sha256'])('makes one commit of the user that can be checked out (%s)', async (format) => {
    const world = createGitWorld({ 'cart.js': '1\n2\n', 'old.js': 'moved\n' }, [`--object-format=${format}`]);
    const { root, tree, gitFolder, options, git } = world;
    const { base, change } = await world.clone();
    git(tree, 'mv', 'old.js', 'größer name.js');
    world.commit({ 'cart.js': '1\n++3\n' }, tree);
    symlinkSync('cart.js', path.join(tree, 'link'));
    rmSync(path.join(tree, '.git'), { recursive: true });

    const made = await change();
    const into = path.join(root, 'clean');
    writeFiles(into, { 'stale.js': '' });
    await checkOut({ ...made, gitFolder, into }, options);

    expect(made).toMatchObject({ files: 3, added: 2, removed: 1 });
    expect(read(made.diffFile)).toContain('rename to größer name.js');
    expect(readdirSync(into)).toEqual(['.git', 'cart.js', 'größer name.js', 'link']);
    expect(git(into, 'log', '-1', '--format=%H %P %an %ae %s')).toBe(
      `${made.commit} ${base.commit} Test User user@example.com Round to cents`,
    );
  });

  it('gives the same commit and bundle again', async () => {
    const { folder, git, clone } = createGitWorld();
    const { change } = await clone();
    const first = await change({ 'cart.js': '2\n' });
    // Like the date and a signature, this would give another id.
    git(folder, 'config', 'user.name', 'Another');
    const bundle = readFileSync(first.bundleFile);

    await change({ 'cart.js': '3\n' });

    expect(await change({ 'cart.js': '2\n' })).toEqual(first);
    expect(readFileSync(first.bundleFile)).toEqual(bundle);
  });

  it('commits as Mandate if the user has no name', async () => {
    const { home, gitFolder, git, clone } = createGitWorld();
    rmSync(path.join(home, '.gitconfig'));
    const { commit } = await (await clone()).change({ 'cart.js': '2\n' });
    expect(git(gitFolder, 'log', '-1', '--format=%an', commit)).toBe('Mandate');
  });

  it('ignores attributes, hooks and settings of the agent and the user', async () => {
    const { root, home, tree, git, clone } = createGitWorld();
    const { change } = await clone();
    const program = path.join(root, 'program');
    const script = `#!/bin/sh\ntouch ${root}/ran\n`;
    writeFiles(root, { program: script, 'work/tree/.git/hooks/post-index-change': script }, 0o755);
    for (const name of ['core.fsmonitor', 'filter.x.clean', 'diff.external']) {
      git(tree, 'config', name, program);
      git(home, 'config', '--global', name, program);
    }
    git(home, 'config', '--global', 'diff.noprefix', 'true');

    const { diffFile } = await change({ '.gitattributes': '* -diff filter=x\n', 'cart.js': 'hidden\n' });

    expect(read(diffFile)).toContain('+++ b/cart.js\n@@ -1 +1 @@\n-const total = 1;\n+hidden\n');
    expect(existsSync(path.join(root, 'ran'))).toBe(false);
  });

  it("starts no git of the agent's, though the PATH has a relative folder", async () => {
    const { root, tree, options, clone } = createGitWorld();
    const { work } = await clone();
    writeFiles(tree, { 'tools/git': `#!/bin/sh\ntouch '${root}/started'\n` }, 0o755);
    const env = { ...options.env, PATH: `tools${path.delimiter}${options.env['PATH']}` };

    const made = await commitTree(work, { env }).catch(() => undefined);

    expect(existsSync(path.join(root, 'started'))).toBe(false);
    expect(made?.files).toBe(1);
  });

  it('handles 200 files, and shows a binary of 20 MB by size and digest', async () => {
    const { change } = await createGitWorld().clone();
    const binary = Buffer.concat([Buffer.of(0), randomBytes(20 * 2 ** 20 - 1)]);
    const texts = Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`src/${index}.js`, `${index}\n`]));

    const made = await change({ ...texts, 'video.bin': binary });

    expect(made).toMatchObject({ files: 201, added: 200, removed: 0 });
    const digest = createHash('sha256').update(binary).digest('hex');
    expect(read(made.diffFile)).toContain(`b/video.bin differ\nBinary content: 20971520 bytes, sha256:${digest}\n`);
  });

  it('refuses a nested repository and too large changes, and says where the work is', async () => {
    const { tree, git, clone } = createGitWorld();
    const { change } = await clone();
    git(tree, 'init', 'vendor/lib');
    await expect(change()).rejects.toThrow(new RegExp(`Remove vendor/lib/.git.*${tree}`));
    rmSync(path.join(tree, 'vendor'), { recursive: true });
    await expect(change({ data: 'line\n'.repeat(3_000_000) })).rejects.toThrow(new RegExp(`16 MB.*${tree}`));
    await expect(change({ data: Buffer.alloc(101 * 2 ** 20) })).rejects.toThrow(/101 MB.*largest, data/);
  });

  it('keeps a submodule of the base', async () => {
    const { folder, tree, git, clone } = createGitWorld();
    git(folder, 'update-index', '--add', '--cacheinfo', `160000,${'1'.repeat(40)},lib`);
    git(folder, 'commit', '--message', 'Add a submodule');
    git(folder, 'push');
    const { change } = await clone();
    git(tree, 'init', 'lib');
    await expect(change({ 'cart.js': '2\n' })).rejects.toThrow(/lib\/\. .*empty any submodule/);
    rmSync(path.join(tree, 'lib/.git'), { recursive: true });
    expect(await change()).toMatchObject({ files: 1 });
  });

  it('leaves out what only the set-up changed', async () => {
    const { tree, options, git, clone } = createGitWorld({ 'lock.json': '1\n', 'gone.js': '1\n', 'cart.js': '1\n' });
    const { work, change } = await clone();
    const clean = await treeDigest(work, options);
    writeFiles(tree, { 'lock.json': '2\n', 'modules/a.js': '1\n' });
    rmSync(path.join(tree, 'gone.js'));
    git(tree, 'init', 'modules/b');
    const setUp = await treeDigest(work, options);

    expect(setUp).not.toBe(clean);
    expect(await commitTree({ ...work, setUp }, options)).toBeUndefined();
    const { diffFile } = await change({ 'cart.js': '2\n' }, { setUp });
    expect(read(diffFile).match(/^diff .*/gm)).toEqual(['diff --git a/cart.js b/cart.js']);
  });
});
