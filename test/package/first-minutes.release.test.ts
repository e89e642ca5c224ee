// What a new user does with a fresh clone of the last commit, and what GitHub does with it for a tag.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { installNpmPackages } from '../support/npm-packages.ts';
import { ONLINE } from '../support/registries.ts';
import { Reader } from './tutorial.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const TUTORIALS = ['tools', 'python', 'temporal', 'governed-run', 'workflow', 'coding-agent', 'task'];

const read = (...parts: string[]): string => readFileSync(path.join(...parts), 'utf8');
const readVersion = (folder: string): string =>
  (JSON.parse(read(folder, 'package.json')) as { version: string }).version;

const version = readVersion(ROOT);
const folder = mkdtempSync(path.join(tmpdir(), 'mandate-first-'));
const clone = path.join(folder, 'clone');
const tarball = path.join(clone, `mandate-${version}.tgz`);
const prefix = path.join(folder, 'global');
const installed = path.join(prefix, 'lib', 'node_modules', 'mandate');

function runShell(script: string, cwd: string, variables: Record<string, string> = {}) {
  const env = { ...ONLINE, npm_config_prefix: prefix, ...variables };
  return execa('bash', ['-ec', script], { cwd, env, all: true, reject: false });
}

beforeAll(async () => {
  await execa('git', ['clone', '--quiet', ROOT, clone]);
  const [, command] = /^```sh\n(.*install:global.*)/m.exec(read(clone, 'README.md')) ?? [];
  if (command === undefined) throw new Error("The README's installation command wasn't found.");
  const { exitCode, all } = await runShell(command, clone);
  if (exitCode !== 0) throw new Error(`${command} failed: ${all}`);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("the README's one command", () => {
  it('installs mandate', async () => {
    const { stdout } = await execa(path.join(prefix, 'bin', 'mandate'), ['--version']);

    expect(stdout).toBe(version);
  });

  it.each([
    { changed: [], steps: ['pack', 'install'], isRebuilt: false },
    { changed: ['src/client.ts'], steps: ['run', 'pack', 'install'], isRebuilt: true },
  ])('only repeats what is outdated after changes to $changed', async ({ changed, ...expected }) => {
    const startedAt = new Date();
    for (const file of changed) utimesSync(path.join(clone, file), startedAt, startedAt);

    const { exitCode, stdout } = await runShell('npm run install:global', clone);

    const steps = stdout.match(/(?<=^> npm )\w+/gm);
    const isRebuilt = statSync(path.join(clone, 'dist', 'client.js')).mtime > startedAt;
    expect({ exitCode, steps, isRebuilt }).toEqual({ exitCode: 0, ...expected });
  });

  it("has the workflows bundled for the lock file's version of Temporal's SDK", () => {
    const sdk = readVersion(path.join(clone, 'node_modules', '@temporalio', 'worker'));

    expect(readdirSync(path.join(installed, 'dist'))).toContain(`workflows-${sdk}.bundle.js`);
  });
});

it("shares each package of Temporal's SDK with a project that has that version", async () => {
  const project = path.join(folder, 'shared-sdk');
  mkdirSync(project);
  const sdk = readVersion(path.join(clone, 'node_modules', '@temporalio', 'worker'));
  const own = ['testing', 'worker'].map((name) => `@temporalio/${name}@${sdk}`).join(' ');

  const script = `npm init --yes && npm install --package-lock-only --save-exact ${own} && npm install --package-lock-only '${tarball}'`;
  expect(await runShell(script, project)).toMatchObject({ exitCode: 0 });

  const names = read(project, 'package-lock.json').match(/(?<=node_modules\/@temporalio\/)[\w-]+(?=":)/g) ?? [];
  expect(names).toContain('proto');
  expect(names).toEqual([...new Set(names)]);
});

it('names that command when npm cannot install globally from a git address', async () => {
  const variables = { npm_config_prefix: path.join(folder, 'from-git') };

  const { exitCode, all } = await runShell(`npm install --global git+${pathToFileURL(clone).href}`, folder, variables);

  expect(exitCode).not.toBe(0);
  expect(all).toContain('run this in the clone: npm run install:global');
});

it('has no unmet peer dependencies in pnpm', async () => {
  const project = path.join(folder, 'pnpm');
  mkdirSync(project);
  const pnpm = path.join(await installNpmPackages({ pnpm: '10.34.10' }), '.bin', 'pnpm');

  const added = await runShell(`'${pnpm}' add --lockfile-only --strict-peer-dependencies '${tarball}'`, project);

  expect(added).toMatchObject({ exitCode: 0, all: expect.not.stringContaining('peer') });
});

// Each tutorial comes once before and once after each other one. The last is a repetition in a new folder.
it.each([[[...TUTORIALS, 'tools']], [TUTORIALS.toReversed()]])(
  'does what the tutorials show, in one home and in the order %j',
  async (names) => {
    const reader = await Reader.create(path.join(installed, 'bin', 'mandate.js'));

    for (const name of names) {
      const steps = await reader.follow(read(installed, 'docs', 'start', `${name}.md`));
      expect(steps).toBeGreaterThan(0);
    }
    if (names.at(-1) !== 'tools') return;
    // The rules in the first folder are the same, so the repetition would pass with them too.
    const ownRules = path.join(await reader.run('pwd -P'), 'mandate.rules.yaml');
    expect(await reader.run('mandate keys --json')).toContain(ownRules);
  },
);

describe('the workflow for a tag', () => {
  const { jobs } = parse(read(ROOT, '.github', 'workflows', 'packages.yml')) as {
    jobs: { build: { steps: { run?: string }[] } };
  };
  // The installation has run `npm ci`.
  const script = jobs.build.steps.flatMap(({ run = '' }) => (run === 'npm ci' ? [] : run)).join('\n');
  const packages = path.join(folder, 'packages');

  it('refuses a tag of another version', async () => {
    const { exitCode, all } = await runShell(script, clone, { GITHUB_REF_NAME: 'v0.0.1', RUNNER_TEMP: folder });

    expect({ exitCode, isBuilt: existsSync(packages) }).toEqual({ exitCode: 1, isBuilt: false });
    expect(all).toContain(version);
  });

  it('builds both tarballs and the wheel', async () => {
    const built = await runShell(script, clone, { GITHUB_REF_NAME: `v${version}`, RUNNER_TEMP: folder });

    expect(built).toMatchObject({ exitCode: 0 });
    expect(readdirSync(packages).sort()).toEqual([
      `mandate-${version}.tgz`,
      `mandate-tools-${version}.tgz`,
      `mandate_tools-${version}-py3-none-any.whl`,
    ]);
  });
});
