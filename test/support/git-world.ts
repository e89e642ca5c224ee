import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { findBase } from '../../src/integrations/tasks/git/base.ts';
import { createClone } from '../../src/integrations/tasks/git/clone.ts';
import { commitTree } from '../../src/integrations/tasks/git/commit.ts';
import { recordSubmodules } from '../../src/integrations/tasks/git/submodules.ts';
import { createOnce } from './folder-template.ts';

export type Files = Readonly<Record<string, string | Uint8Array>>;

export interface GitWorld {
  readonly root: string;
  readonly home: string;
  /** The user's checkout. */
  readonly folder: string;
  readonly remote: string;
  readonly tree: string;
  readonly gitFolder: string;
  readonly options: { readonly env: Record<string, string> };
  readonly git: (cwd: string, ...args: string[]) => string;
  /** Commits files, by default in the checkout, and returns the commit. */
  readonly commit: (changed: Files, where?: string) => string;
  /** Pushes a commit to an existing branch from another checkout. */
  readonly pushElsewhere: (changed: Files, branch?: string) => string;
  /** Creates the agent's clone. */
  readonly clone: (wanted?: Omit<Parameters<typeof findBase>[0], 'folder'>) => Promise<Clone>;
}

interface Clone {
  readonly base: Awaited<ReturnType<typeof findBase>>;
  readonly work: Parameters<typeof commitTree>[0];
  /** Writes files as the agent, and commits the tree. */
  readonly change: (
    changed?: Files,
    more?: Partial<Parameters<typeof commitTree>[0]>,
  ) => Promise<NonNullable<Awaited<ReturnType<typeof commitTree>>>>;
}

/** Returns whether this machine has a program. */
export function hasProgram(name: string): boolean {
  return spawnSync('sh', ['-c', `command -v ${name}`]).status === 0;
}

export function writeFiles(folder: string, files: Files, mode?: number): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), content, mode === undefined ? {} : { mode });
  }
}

/** Creates a home, a checkout with one commit on `main` and its bare remote, which exist until the test ends. */
export function createGitWorld(
  files: Files = { 'cart.js': 'const total = 1;\n' },
  init: readonly string[] = [],
): GitWorld {
  const root = realpathSync(mkdtempSync(path.join(tmpdir(), 'mandate-git-')));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const [home, folder, remote] = [path.join(root, 'home'), path.join(root, 'shop'), path.join(root, 'shop.git')];
  const env = { PATH: process.env['PATH'] ?? '', HOME: home, GIT_CONFIG_NOSYSTEM: '1' };
  const git = (cwd: string, ...args: string[]): string =>
    execFileSync('git', args, { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim();
  const commit = (changed: Files, where = folder): string => {
    writeFiles(where, changed);
    git(where, 'add', '--all', '--force');
    git(where, 'commit', '--message', 'Change the shop');
    return git(where, 'rev-parse', 'HEAD');
  };
  writeFiles(home, { '.gitconfig': '[user]\nname = Test User\nemail = user@example.com\n' });
  createOnce(JSON.stringify([files, init]), root, () => {
    git(root, 'init', '--bare', '--initial-branch=main', ...init, remote);
    git(root, 'init', '--initial-branch=main', ...init, folder);
    git(folder, 'remote', 'add', 'origin', '../shop.git');
    commit(files);
    git(folder, 'push', '--set-upstream', 'origin', 'main');
  });
  // The index knows files by their inodes, which a copy changes.
  git(folder, 'update-index', '-q', '--refresh');

  const options = { env };
  const places = { folder, tree: path.join(root, 'work', 'tree'), gitFolder: path.join(root, 'work', 'git') };
  return {
    ...places,
    root,
    home,
    remote,
    options,
    git,
    commit,
    pushElsewhere: (changed, branch = 'main') => {
      const other = mkdtempSync(path.join(root, 'other-'));
      git(root, 'clone', '--branch', branch, remote, other);
      const id = commit(changed, other);
      git(other, 'push');
      return id;
    },
    clone: async (wanted) => {
      const base = await findBase({ folder, ...wanted }, options);
      await createClone({ ...places, base }, options);
      await recordSubmodules(places, options);
      const work = { ...places, base, message: 'Round to cents', into: path.join(root, 'work', 'out') };
      return {
        base,
        work,
        change: async (changed = {}, more = {}) => {
          writeFiles(places.tree, changed);
          const made = await commitTree({ ...work, ...more }, options);
          if (made === undefined) throw new Error('The diff is empty.');
          return made;
        },
      };
    },
  };
}
