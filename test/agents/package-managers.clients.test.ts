import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { proposeCommands } from '../../src/integrations/tasks/runtime/propose.ts';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { hasProgram, writeFiles } from '../support/git-world.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { reportNotRun } from '../support/not-run.ts';
import { installNpmPackages } from '../support/npm-packages.ts';
import { installPythonPackages } from '../support/python.ts';
import { createTask } from './support/task.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(async () => mandate.stop());

const node = (more = {}) => ({
  'package.json': JSON.stringify({
    name: 'shop',
    scripts: { test: 'node test.js' },
    dependencies: { ms: '2.1.3' },
    ...more,
  }),
  'test.js': "require('ms');\n",
});
const PYTHON = {
  'pyproject.toml': '[project]\nname = "shop"\nversion = "1"\nrequires-python = ">=3.10"\ndependencies = ["pytest"]\n',
  'shop/__init__.py': '',
  'tests/test_shop.py': 'def test_import():\n    import pytest\n',
};
const POM = `<project><modelVersion>4.0.0</modelVersion><groupId>shop</groupId><artifactId>shop</artifactId><version>1</version></project>`;

/** Each has the program, the files of a project with one dependency, and the command that writes its lock file. */
const PROJECTS: Record<string, readonly [program: string, files: Record<string, string>, lock: string]> = {
  npm: ['npm', node(), 'npm install --package-lock-only'],
  pnpm: ['pnpm', node(), 'pnpm install --lockfile-only'],
  'Yarn 1': ['yarn', node(), 'yarn install'],
  'Yarn 4 with Corepack': [
    'corepack',
    { ...node({ packageManager: 'yarn@4.9.2' }), '.yarnrc.yml': 'enableTelemetry: false\n' },
    'corepack enable --install-directory ../bin yarn && yarn install',
  ],
  Bun: ['bun', node(), 'bun install'],
  pip: ['python3', PYTHON, 'true'],
  uv: ['uv', PYTHON, 'uv lock'],
  Poetry: ['poetry', PYTHON, 'poetry lock'],
  Go: [
    'go',
    {
      'go.mod': 'module shop\n\ngo 1.21\n\nrequire github.com/google/uuid v1.6.0\n',
      'shop.go': 'package shop\n\nimport _ "github.com/google/uuid"\n',
    },
    'GOFLAGS=-modcacherw go mod tidy',
  ],
  Cargo: [
    'cargo',
    {
      'Cargo.toml': '[package]\nname = "shop"\nversion = "1.0.0"\n\n[dependencies]\nitoa = "1"\n',
      'src/lib.rs': 'extern crate itoa;\n',
    },
    'cargo generate-lockfile',
  ],
  Maven: ['mvn', { 'pom.xml': POM }, 'true'],
};
// The package `bun` gets its program from this one in an install script.
const BUN = `@oven/bun-${process.platform}-${process.arch.replace('arm64', 'aarch64')}`;

/** Most machines lack these package managers. Each function installs one, and returns the path of its program. */
const INSTALLERS: Record<string, () => Promise<string>> = {
  pnpm: async () => path.join(await installNpmPackages({ pnpm: '10.34.10' }), '.bin/pnpm'),
  yarn: async () => path.join(await installNpmPackages({ yarn: '1.22.22' }), '.bin/yarn'),
  corepack: async () => path.join(await installNpmPackages({ corepack: '0.36.0' }), '.bin/corepack'),
  bun: async () => path.join(await installNpmPackages({ [BUN]: '1.5.0' }), BUN, 'bin/bun'),
  uv: async () => path.join(await installPythonPackages(['uv==0.13.15']), '../uv'),
  poetry: async () => path.join(await installPythonPackages(['poetry==2.5.3']), '../poetry'),
};
const IGNORED = 'node_modules\n.yarn\n.pnp.*\ntarget\n__pycache__\n*.egg-info\n';
const TOKENS = {
  '.npmrc': '//npm.example/:_authToken=made-up\n',
  '.yarnrc.yml': 'npmRegistries:\n  //npm.example:\n    npmAuthToken: made-up\n',
  '.m2/settings.xml':
    '<settings><servers><server><id>own</id><password>made-up</password></server></servers></settings>',
};
const shell = (script: string): string[] => ['sh', '-c', script];
// The package managers are under test here, so a script that speaks like Claude Code is enough.
const CLIENT = [
  ...shell(`[ "$1" = --version ] && exit; cat > done.txt; echo '{"type":"result","is_error":false,"result":"Done"}'`),
  'client',
];

describe.runIf((await findSandboxFault(process.env)) === undefined)('the proposed commands', () => {
  it.for(Object.keys(PROJECTS))('work in the sandbox for %s, beside hidden tokens', async (name, { skip }) => {
    const [program = '', files = {}, lock = ''] = PROJECTS[name] ?? [];
    const installed = await INSTALLERS[program]?.();
    if (installed === undefined && !hasProgram(program)) {
      reportNotRun(`the test of ${name} in the sandbox, because ${program} is not installed.`);
      skip();
    }
    const { HOME = '', RUSTUP_HOME = `${HOME}/.rustup`, PYENV_ROOT = `${HOME}/.pyenv` } = process.env;
    const task = await createTask(mandate, 'claude', 'claude', { ...files, '.gitignore': IGNORED });
    writeFiles(task.root, { 'bin/.keep': '' });
    if (installed !== undefined) symlinkSync(installed, path.join(task.root, 'bin', program));
    const variables = { RUSTUP_HOME, PYENV_ROOT, PATH: `${path.join(task.root, 'bin')}:${task.env.PATH}` };
    for (const [variable, value] of Object.entries(variables)) vi.stubEnv(variable, value);
    await execa('sh', ['-c', `${lock} && git add . && git commit --allow-empty -m Lock && git push`], {
      cwd: task.folder,
      env: { CI: '' },
    });
    writeFiles(task.home, TOKENS);
    const { setup, check = [] } = proposeCommands(task.folder) ?? {};

    await task.start([], {
      agent: { command: CLIENT, sandbox: true, budget: { maxRounds: 1 } },
      repository: { path: task.folder, ...(setup !== undefined && { setup: shell(setup) }) },
      verify: check.map((command) => ({ name: 'test', command: shell(command) })),
    });
    await task.request('git_push');

    expect(check.join(' ')).toContain(program === 'corepack' ? 'yarn' : program.replace(/3$/, ''));
  });
});
