import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { findBase, listWarnings } from '../../../../src/integrations/tasks/git/base.ts';
import { checkOut, createClone } from '../../../../src/integrations/tasks/git/clone.ts';
import { readConventions, readTemplate } from '../../../../src/integrations/tasks/git/conventions.ts';
import { listSubmoduleEdits, recordSubmodules } from '../../../../src/integrations/tasks/git/submodules.ts';
import { inGitFolder } from '../../../../src/git/repository.ts';
import { listRewritten, treeDigest } from '../../../../src/integrations/tasks/git/tree.ts';
import { createGitWorld, hasProgram, writeFiles } from '../../../support/git-world.ts';

const read = (...parts: string[]): string => readFileSync(path.join(...parts), 'utf8');
const IN_LFS = { '.gitattributes': '*.bin filter=lfs diff=lfs merge=lfs -text\n' };

describe('both clones', () => {
  it('have the tags below the base and origin/BASE, but no other tag', async () => {
    const { root, folder, tree, gitFolder, options, git, commit, pushElsewhere, clone } = createGitWorld();
    git(folder, 'tag', '--annotate', '--message', 'First', 'v1.0');
    git(folder, 'tag', 'light');
    commit({ 'private.txt': '1\n' });
    git(folder, 'tag', '--annotate', '--message', 'Private', 'v2.0');
    const main = pushElsewhere({ 'new.js': '1\n' });
    const into = path.join(root, 'clean');

    await checkOut({ ...(await (await clone()).change({ 'cart.js': '2\n' })), gitFolder, into }, options);

    expect(git(tree, 'describe')).toEqual(expect.stringMatching(/^v1.0-1-g/));
    expect(git(into, 'describe')).toEqual(expect.stringMatching(/^v1.0-2-g/));
    for (const each of [tree, into])
      expect([git(each, 'tag'), git(each, 'rev-parse', 'origin/main'), git(each, 'fsck')]).toEqual([
        'light\nv1.0',
        main,
        '',
      ]);
  });

  it('have the submodules of the checkout, at the commits of the base', async () => {
    const [inner, library, world] = [
      createGitWorld({ 'inner.js': '1\n' }),
      createGitWorld({ 'lib.js': '1\n' }),
      createGitWorld(),
    ];
    const { root, folder, tree, gitFolder, options, git } = world;
    const submodule = (cwd: string, ...args: string[]) =>
      git(cwd, '-c', 'protocol.file.allow=always', 'submodule', ...args);
    const publish = (cwd: string) => [git(cwd, 'commit', '--all', '--message', 'Add'), git(cwd, 'push')];
    submodule(library.folder, 'add', inner.remote, 'inner');
    publish(library.folder);
    submodule(folder, 'add', library.remote, 'vendor/lib');
    submodule(folder, 'add', inner.remote, 'unused');
    submodule(folder, 'update', '--init', '--recursive');
    // The checkout's submodule lacks this commit.
    const newer = library.pushElsewhere({ 'lib.js': '2\n' });
    git(folder, 'update-index', '--cacheinfo', `160000,${newer},vendor/lib`);
    git(folder, 'commit', '--message', 'Add the library');
    git(folder, 'push');
    submodule(folder, 'deinit', 'unused');
    const into = path.join(root, 'clean');

    const { base, change } = await world.clone();
    expect(git(tree, 'status', '--short')).toBe('');
    const made = await change({ 'cart.js': '2\n' });
    await checkOut({ ...made, gitFolder, into }, options);

    expect(made.files).toBe(1);
    for (const each of [tree, into]) {
      expect(read(each, 'vendor/lib/lib.js')).toBe('2\n');
      expect(read(each, 'vendor/lib/inner/inner.js')).toBe('1\n');
      expect(readdirSync(path.join(each, 'unused'))).toEqual([]);
    }
    expect(await listWarnings(folder, base, options)).toContainEqual(expect.stringMatching(/submodules.*\(unused\)/));
    await expect(change({ 'vendor/lib/inner/inner.js': '3\n' })).rejects.toThrow('vendor/lib/inner/inner.js');
  });
});

describe('a submodule', () => {
  async function cloneWithLibrary({ isFilled = true } = {}) {
    const library = createGitWorld({ 'lib.js': '1\n', 'old.js': '1\n', '.gitignore': 'build\n' });
    const world = createGitWorld({ 'cart.js': '1\n', '.gitignore': '*.pyc\n' });
    const { folder, git } = world;
    git(folder, '-c', 'protocol.file.allow=always', 'submodule', 'add', library.remote, 'lib');
    git(folder, 'commit', '--message', 'Add the library');
    git(folder, 'push');
    if (!isFilled) git(folder, 'submodule', 'deinit', 'lib');
    const { change, work } = await world.clone();
    const listEdits = async () => (await listSubmoduleEdits(work, world.options)).toSorted();
    return { ...world, library, lib: path.join(world.tree, 'lib'), change, work, listEdits };
  }

  it('stops the commit until the edits in it are undone, even if the agent has committed them', async () => {
    const { lib, git, change, listEdits } = await cloneWithLibrary();
    rmSync(path.join(lib, 'old.js'));
    writeFiles(lib, { 'lib.js': '2\n', 'src/new.js': '1\n' });
    git(lib, 'add', '--all');
    git(lib, 'commit', '--message', 'Fix');

    expect(await listEdits()).toEqual(['lib/lib.js', 'lib/old.js', 'lib/src/new.js']);
    await expect(change()).rejects.toThrow(/inside a submodule.*lib\/lib\.js/);
    git(lib, 'reset', '--hard', 'HEAD~');
    expect(await change({ 'cart.js': '2\n' })).toMatchObject({ files: 1 });
  });

  it('may have ignored files, and what the set-up has written', async () => {
    const { lib, work, options, listEdits } = await cloneWithLibrary();
    writeFiles(lib, { 'lib.js': 'patched\n', 'made.js': '1\n' });
    await recordSubmodules(work, options);
    writeFiles(lib, { 'made.js': '2\n', 'build/lib.js': '1\n', 'lib.pyc': '1\n' });

    expect(await listEdits()).toEqual([]);
  });

  it("is checked if it's empty, and if the set-up has fetched it", async () => {
    const { tree, lib, library, work, options, git, listEdits } = await cloneWithLibrary({ isFilled: false });
    writeFiles(lib, { 'new.js': '1\n' });
    expect(await listEdits()).toEqual(['lib/new.js']);

    rmSync(path.join(lib, 'new.js'));
    git(tree, 'clone', library.remote, 'lib');
    await recordSubmodules(work, options);
    writeFiles(lib, { 'lib.js': '2\n' });
    expect(await listEdits()).toEqual(['lib/lib.js']);
  });

  it('is checked without its own git configuration, and without listing the folder behind a link', async () => {
    const { root, lib, git, listEdits } = await cloneWithLibrary();
    const mark = path.join(root, 'ran');
    for (const name of ['core.fsmonitor', 'filter.mark.clean']) git(lib, 'config', name, `touch '${mark}'`);
    writeFiles(lib, { '.gitattributes': '* filter=mark\n', 'lib.js': '2\n' });
    expect(await listEdits()).toEqual(['lib/.gitattributes', 'lib/lib.js']);
    expect(existsSync(mark)).toBe(false);

    writeFiles(root, { 'outside/private.txt': '1\n' });
    rmSync(lib, { recursive: true });
    symlinkSync(path.join(root, 'outside'), lib);
    expect(await listEdits()).toEqual(['lib', 'lib/.gitignore', 'lib/lib.js', 'lib/old.js']);
  });
});

describe('Git LFS', () => {
  it('refuses a plain file on its paths, but not a pointer or an empty file', async () => {
    const { change } = await createGitWorld({ 'art/.gitattributes': IN_LFS['.gitattributes'] }).clone();
    const id = createHash('sha256').update('logo').digest('hex');
    const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${id}\nsize 4\n`;

    expect(await change({ 'art/a.bin': '', 'art/b.bin': pointer, 'c.bin': 'plain' })).toMatchObject({ files: 3 });
    await expect(change({ 'art/d.bin': 'plain' })).rejects.toThrow(/art\/d\.bin belongs in Git LFS/);
    await expect(change({ 'art/d.bin': 'x'.repeat(2_000) })).rejects.toThrow(/art\/d\.bin belongs in Git LFS/);
  });

  it.runIf(hasProgram('git-lfs'))('fills the files whose content the checkout has, and names the others', async () => {
    const world = createGitWorld();
    const { root, folder, tree, gitFolder, options, git, commit } = world;
    git(folder, 'lfs', 'install');
    commit({ ...IN_LFS, 'logo.bin': 'logo', 'video.bin': 'video' });
    git(folder, 'push', '--no-verify');
    const lost = createHash('sha256').update('video').digest('hex');
    rmSync(path.join(folder, '.git/lfs/objects', lost.slice(0, 2)), { recursive: true });
    const into = path.join(root, 'clean');

    const pointers = await createClone({ folder, tree, gitFolder, base: await findBase({ folder }, options) }, options);
    const setUp = await treeDigest(world, options);
    const { change } = await world.clone();
    const made = await change({ 'cart.js': '2\n' }, { setUp });
    await checkOut({ ...made, gitFolder, into }, options);

    expect(pointers).toEqual(['video.bin']);
    expect(made.files).toBe(1);
    expect(read(tree, 'logo.bin')).toBe('logo');
    expect(read(into, 'logo.bin')).toBe('logo');
    expect(git(tree, 'status', '--short')).toBe('M cart.js');
    expect(await listRewritten(made.commit, { tree: into, gitFolder, setUp }, options)).toEqual([]);
    await expect(change({ 'logo.bin': 'new' }, { setUp })).rejects.toThrow(/logo\.bin belongs in Git LFS/);
  });
});

it('does not blame the checks for line ends that are older than their attributes', async () => {
  const { root, folder, gitFolder, options, git, clone } = createGitWorld({
    'run.bat': 'a\r\n',
    'mixed.cmd': 'a\r\nb\n',
  });
  writeFiles(folder, { '.gitattributes': '*.bat text\n*.cmd text eol=crlf\n' });
  git(folder, 'add', '.gitattributes');
  git(folder, 'commit', '--message', 'Add attributes');
  git(folder, 'push');
  const { work, change } = await clone();
  const made = await change({ 'cart.js': '2\n' }, { setUp: await treeDigest(work, options) });
  const clean = { tree: path.join(root, 'clean'), gitFolder, setUp: 'HEAD' };
  await checkOut({ ...made, gitFolder, into: clean.tree }, options);

  expect(await listRewritten(made.commit, clean, options)).toEqual([]);
  writeFiles(clean.tree, { 'run.bat': 'b\r\n' });
  expect(await listRewritten(made.commit, clean, options)).toEqual(['run.bat']);
});

it('reads the subfolder, the style of the log and the template for pull requests', async () => {
  const files = {
    'api/v1/a.js': '',
    'docs/pull_request_template.md': 'Second',
    '.github/PULL_REQUEST_TEMPLATE.md': '- [ ] Tested\r\n',
  };
  const { folder, gitFolder, options, clone } = createGitWorld(files);
  const { base } = await clone();

  expect(await readConventions(path.join(folder, 'api/v1'), gitFolder, options)).toEqual({
    subfolder: 'api/v1',
    subjects: ['Change the shop'],
  });
  expect(await readTemplate(base.commit, inGitFolder(gitFolder, options))).toBe('- [ ] Tested');
});
