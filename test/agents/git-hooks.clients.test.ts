import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { installPythonPackages } from '../support/python.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { BRANCH, createTask } from './support/task.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(async () => mandate.stop());

const program = await installCodingAgent(CODING_AGENTS.claude);
const hasSandbox = (await findSandboxFault(process.env)) === undefined;

const MANIFEST = {
  name: 'shop',
  scripts: { prepare: 'husky' },
  'lint-staged': { '*.js': 'prettier --write' },
  devDependencies: { husky: '9.1.7', 'lint-staged': '15.5.2', prettier: '3.6.2' },
};
const WITH_HUSKY = {
  '.gitignore': 'node_modules\npackage-lock.json\n',
  'package.json': JSON.stringify(MANIFEST),
  '.husky/pre-commit': 'npx lint-staged\n',
};
const localHook = (id: string, entry: string): string =>
  `      - { id: ${id}, name: ${id}, entry: ${entry}, language: python, additional_dependencies: [pre-commit-hooks==6.0.0] }\n`;
const WITH_PRE_COMMIT = {
  '.pre-commit-config.yaml': `repos:\n  - repo: local\n    hooks:\n${[
    localHook('syntax', 'check-ast'),
    localHook('branch', 'no-commit-to-branch, pass_filenames: false'),
    localHook('blanks', 'trailing-whitespace-fixer'),
  ].join('')}`,
};
const shell = (script: string): string[] => ['sh', '-c', script];

describe.runIf(program !== undefined && hasSandbox)('a task of Claude Code', () => {
  const agent = { sandbox: true };

  it.for([
    ['its hook', { preCommit: true }, []],
    ['a check', {}, [{ name: 'staged', command: shell('npx lint-staged') }]],
  ] as const)('is refused a bad fix by lint-staged as %s, and delivers a good one', async ([, hook, verify]) => {
    const task = await createTask(mandate, 'claude', program ?? '', WITH_HUSKY);
    await execa('npm', ['install'], { cwd: task.folder });
    const good = verify.length === 0 ? 'exports.total=1' : 'exports.total = 1;';
    await task.start(
      ["echo 'exports.total = (' > cart.js", { say: 'Bad' }, `echo '${good}' > cart.js`, { say: 'Good' }],
      {
        agent,
        repository: { path: task.folder, branch: BRANCH, setup: shell('npm install'), ...hook },
        verify: [...verify],
      },
    );
    await (await task.request('git_push')).approve();
    await task.result();

    expect(task.requests.at(-1)).toContain('SyntaxError');
    expect(task.git(task.remote, 'show', '--format=%s', '--name-only', BRANCH)).toBe('Good\n\ncart.js');
    expect(task.git(task.remote, 'show', `${BRANCH}:cart.js`)).toBe('exports.total = 1;');
  });

  it("is refused a bad fix by pre-commit with the user's installed hooks, and delivers a reformatted one", async () => {
    const python = await installPythonPackages(['pre-commit==4.3.0']);
    const { HOME, PYENV_ROOT = `${HOME}/.pyenv` } = process.env;
    const task = await createTask(mandate, 'claude', program ?? '', WITH_PRE_COMMIT);
    vi.stubEnv('PYENV_ROOT', PYENV_ROOT);
    await execa(python, ['-m', 'pre_commit', 'install', '--install-hooks'], { cwd: task.folder });
    await task.start(
      ["echo 'total = (' > cart.py", { say: 'Bad' }, "printf 'total = 1  \\n\\n' > cart.py", { say: 'Good' }],
      {
        agent,
        repository: { path: task.folder, branch: BRANCH, preCommit: true },
      },
    );
    await (await task.request('git_push')).approve();
    await task.result();

    expect(await task.events('warning')).toEqual([]);
    expect(task.requests.at(-1)).toContain('SyntaxError');
    expect(task.git(task.remote, 'show', '--format=%s', BRANCH)).toMatch(/^Good\n.*\+total = 1\n/s);
  });
});
