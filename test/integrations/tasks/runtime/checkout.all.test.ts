import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import type { AgentDeps } from '../../../../src/agent-runtime/agent-deps.ts';
import { runCheck } from '../../../../src/agent-runtime/checks.ts';
import { describeCheckoutLinks } from '../../../../src/integrations/tasks/runtime/checkout-links.ts';
import { readCheckout } from '../../../../src/integrations/tasks/runtime/checkout.ts';
import { placeOf } from '../../../../src/integrations/tasks/runtime/clone.ts';
import { copyPersonalFiles } from '../../../../src/integrations/tasks/runtime/personal-files.ts';
import { findSandboxFault } from '../../../../src/agent-runtime/sandbox.ts';
import type { AgentRunInput } from '../../../../src/contract/agent/agent.ts';
import { AgentStage } from '../../../../src/contract/run/pipeline.ts';
import { createGitWorld, hasProgram, writeFiles, type Files, type GitWorld } from '../../../support/git-world.ts';

const hasSandbox = (await findSandboxFault(process.env)) === undefined;
const SHOP = { '.gitignore': '.venv\nnode_modules\ntools\n', 'src/cart/__init__.py': 'print("checkout")\n' };
const shell = (script: string): string[] => ['sh', '-c', script];

interface Options {
  readonly sandbox?: boolean;
  /** Folders at the start of the user's PATH. */
  readonly searched?: readonly string[];
  readonly setup?: string;
  readonly changed?: Files;
}

/** Clones a checkout, and returns the warnings of its stage and a function that runs a check in the clone. */
async function open(world: GitWorld, { sandbox = true, searched = [], setup, changed = {} }: Options) {
  await world.clone();
  writeFiles(world.tree, { 'src/cart/__init__.py': 'print("commit")\n', ...changed });
  const stage = AgentStage.parse({
    kind: 'agent',
    name: 'work',
    agent: { id: 'coder', adapter: 'claude', objective: 'Fix the cart.', sandbox },
    repository: { path: world.folder, ...(setup !== undefined && { setup: shell(setup) }) },
  });
  const spec = { runId: '.', stage, artifacts: [], baseDirectory: world.folder } as unknown as AgentRunInput;
  const hostEnv = {
    HOME: world.home,
    PATH: [...searched, process.env['PATH']].join(':'),
    VIRTUAL_ENV: path.join(world.folder, '.venv'),
  };
  const deps = { workspaces: world.root, dataFolder: path.dirname(world.tree), hostEnv } as unknown as AgentDeps;
  const place = await placeOf(world.tree, spec, deps);
  return {
    warnings: await describeCheckoutLinks(place.checkout, world.tree, spec, hostEnv),
    check: async (script: string) => {
      const check = { name: 'check', command: shell(script), timeoutSeconds: 120 };
      return (await runCheck(check, place, spec, deps, new AbortController().signal)).detail;
    },
  };
}

describe.runIf(hasProgram('python3'))('a Python package that is installed from the checkout', () => {
  const editable = (folder: string): Files => ({ '__editable__.cart.pth': `${folder}/src\n` });
  const mapped = (folder: string): Files => ({
    '__editable___cart_finder.py': `MAPPING: dict[str, str] = {'cart': '${folder}/src/cart'}\n`,
  });

  function install(files: (folder: string) => Files) {
    const world = createGitWorld(SHOP);
    const environment = path.join(world.folder, '.venv');
    execFileSync('python3', ['-m', 'venv', '--without-pip', environment]);
    const [version = ''] = readdirSync(path.join(environment, 'lib'));
    const site = path.join(environment, 'lib', version, 'site-packages');
    writeFiles(site, { 'installed.py': '', ...files(world.folder) });
    return { world, searched: [path.join(environment, 'bin')] };
  }

  it.for([
    ['a list of folders', editable, hasSandbox],
    ['a list of folders', editable, false],
    ['a mapping', mapped, false],
  ] as const)('is imported from the commit if it is %s (case %#)', async ([, files, sandbox]) => {
    const { world, searched } = install(files);
    const { check, warnings } = await open(world, { sandbox, searched });

    // Python warns that the sandbox hides the checkout's folder.
    expect(await check('printf %s "$VIRTUAL_ENV"; python -c "import installed, cart" 2>/dev/null')).toBe('commit');
    expect(warnings).toEqual([expect.stringMatching(/package from your checkout.*--setup 'python3 -m venv \.venv/)]);
  });

  it.runIf(hasSandbox)('is not found by a program that ignores PYTHONPATH', async () => {
    const { world, searched } = install(editable);
    const { check } = await open(world, { searched });

    expect(await check('python -E -c "import cart"')).toContain("No module named 'cart'");
  });

  it.runIf(hasSandbox)('is hidden if it was copied, and needs no warning with an environment of its own', async () => {
    const { world, searched } = install((folder) => ({
      'cart/__init__.py': 'print("copy")\n',
      'cart-1.dist-info/RECORD': 'cart/__init__.py,,\n',
      'cart-1.dist-info/direct_url.json': JSON.stringify({ dir_info: {}, url: `file://${folder}` }),
    }));
    const { check, warnings } = await open(world, { searched, setup: 'uv sync' });

    expect(await check('python -c "import installed, cart"; echo end')).toBe('end');
    expect(warnings).toEqual([]);
  });
});

it.runIf(hasSandbox).for(['shop', 'shop [old]'])(
  'hides the sources in %s and its worktrees, but not its tools',
  async (name) => {
    const created = createGitWorld(SHOP);
    const world = { ...created, folder: path.join(created.root, name) };
    const { folder, root } = world;
    writeFiles(created.folder, { 'bin/own': 'echo checkout\n' }, 0o755);
    created.git(created.folder, 'add', 'bin');
    created.git(created.folder, 'commit', '--message', 'Add a script');
    created.git(created.folder, 'push');
    renameSync(created.folder, folder);
    if (folder !== created.folder) symlinkSync(folder, created.folder);
    world.git(folder, 'worktree', 'add', '--detach', path.join(root, 'other'));
    writeFiles(
      folder,
      { 'tools/bin/lint': 'cat "${0%/*}/../data"\n', 'tools/data': 'tool\n', 'notes.txt': 'notes\n' },
      0o755,
    );
    symlinkSync(path.join(folder, 'src'), path.join(world.home, 'linked'));
    const searched = ['bin', 'tools/bin'].map((each) => path.join(folder, each));
    const { check } = await open(world, { searched, changed: { 'bin/own': 'echo commit\n' } });

    const hidden = [`'${folder}/notes.txt'`, '~/linked/cart/*', `${root}/other/src/cart/*`];
    expect(await check(`cat ${hidden.join(' ')} 2>/dev/null; own; lint`)).toBe('commit | tool');
  },
);

it.for([true, false])(
  'names the links, files and commands that lead into the checkout (sandbox: %s)',
  async (sandbox) => {
    const world = createGitWorld(SHOP);
    const { folder, home } = world;
    symlinkSync(path.join(folder, 'src'), path.join(folder, 'absolute'));
    symlinkSync('src', path.join(folder, 'relative'));
    world.commit({ 'go.mod': `replace cart => ${folder}/src\n`, 'package.json': '{}' });
    world.git(folder, 'push');
    mkdirSync(path.join(home, 'bin'));
    symlinkSync(path.join(folder, 'src/cart/__init__.py'), path.join(home, 'bin/cart'));

    const { warnings } = await open(world, {
      sandbox,
      searched: [path.join(home, 'bin')],
      setup: `npm link ${folder}`,
    });

    const effect = sandbox ? 'The sandbox hides' : 'although the commit is broken';
    expect(warnings).toEqual(
      ['\\(cart\\)', '\\(absolute, go.mod\\)', '\\(npm link '].map((what) =>
        expect.stringMatching(`${what}.*${effect}`),
      ),
    );
  },
);

it.for(['.local/lib/python3.12/site-packages', '.pyenv/versions/3.12.1/lib/python3.12/site-packages'])(
  'finds an editable install in ~/%s',
  async (site) => {
    const world = createGitWorld(SHOP);
    writeFiles(world.home, { '.pyenv/shims/python': '', [`${site}/cart.pth`]: `${world.folder}/src\n` }, 0o755);
    const env = { HOME: world.home, PATH: path.join(world.home, '.pyenv/shims') };

    const { packages } = await readCheckout(world.folder, env, world.options.env);

    expect(packages).toMatchObject([{ importFolders: [path.join(world.folder, 'src')] }]);
  },
);

it("copies a client's untracked files into the clone, and never into the commit", async () => {
  const world = createGitWorld({ 'cart.js': '', 'api/empty': '', 'CLAUDE.md': 'pushed' });
  writeFiles(world.folder, {
    'CLAUDE.md': 'edited',
    'api/CLAUDE.local.md': 'mine',
    'notes.md': 'other',
    'vendor/CLAUDE.md': 'foreign',
  });
  const { change } = await world.clone();

  await copyPersonalFiles(['CLAUDE*.md'], { ...world, checkout: world.folder }, world.options);

  const shown = execFileSync('sh', ['-c', 'cat *.md */*; git status --short'], { cwd: world.tree, encoding: 'utf8' });
  expect(shown).toBe('pushedmine');
  expect((await change({ 'cart.js': 'changed', 'api/CLAUDE.local.md': 'changed' })).files).toBe(1);
});
