import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { proposeCommands } from '../../../src/integrations/tasks/runtime/propose.ts';
import type { AgentStage } from '../../../src/contract/run/pipeline.ts';
import { quoteForShell } from '../../../src/values/plain-text.ts';
import { createGitWorld, writeFiles, type Files } from '../../support/git-world.ts';
import { built } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';

const NPM = { 'package.json': '{"scripts": {"test": "node test.js"}}', 'package-lock.json': '{}' };

beforeAll(async () => void (await built()));

function createRepository(files?: Files) {
  const world = createGitWorld(files);
  const env = { ...world.options.env, MANDATE_DATA: path.join(world.root, 'data'), TOKEN: 'of-this-shell' };
  async function print(args: readonly string[] = [], cwd = world.folder) {
    const ended = await runHosted(['do', 'round', '--print-pipeline', ...args], env, cwd);
    return { ...ended, stage: (parse(ended.stdout) as { stages: AgentStage[] } | null)?.stages[0] };
  }
  return { ...world, env, print, config: () => world.git(world.folder, 'config', '--list', '--local') };
}

describe('--save', () => {
  it('lets later tasks do without options, in subfolders and worktrees too', async () => {
    const { root, folder, git, print } = createRepository({ '.gitignore': '.env\n', 'api/a.js': '' });
    const worktree = path.join(root, 'other');
    git(folder, 'worktree', 'add', worktree);
    for (const each of [folder, worktree]) writeFiles(each, { 'api/.env': 'A=1\n' });
    const commands = [
      '--setup',
      'npm ci',
      '--check',
      'npm test',
      '--check',
      'echo "a;b" # c\ntrue',
      '--copy',
      '.env',
      '--env',
      'TOKEN',
    ];
    const team = ['--agent', 'codex', '--model', 'o9', '--budget', '2M', '--approver', 'ana', '--signoff', '--no-plan'];

    const first = await print(
      [...commands, ...team, '--allow-host', 'example.com', '--save'],
      path.join(folder, 'api'),
    );
    const later = await print([], worktree);

    expect(first.stage).toMatchObject({
      agent: { adapter: 'codex', model: 'o9', environment: ['TOKEN'] },
      repository: { signoff: true, copy: ['api/.env'] },
      actions: [{ approval: { approvers: [{ id: 'ana' }] } }, {}],
    });
    expect(later.stage).toEqual({ ...first.stage, repository: { ...first.stage?.repository, path: worktree } });
    expect(later.stderr).toMatch(/^Saved options: --setup 'npm ci' --check 'npm test' .* --signoff .*--no-plan/);
  });

  it('gives way to the command line, and is replaced with --no-saved', async () => {
    const { print, config } = createRepository();
    await print(['--agent', 'codex', '--model', 'o9', '--check', 'a', '--check', 'b', '--no-plan', '--save']);

    const { stage } = await print(['--agent', 'claude', '--check', 'c', '--plan']);
    await print(['--no-saved', '--agent', 'gemini', '--save']);

    expect(stage?.agent.model).toBeUndefined();
    expect(stage?.verify.map(({ name }) => name)).toEqual(['c']);
    expect(stage?.plan?.agent).toBe(true);
    expect(config().match(/^mandate.*/gm)).toEqual(['mandate.agent=gemini']);
  });

  it('keeps nothing that lifts the sandbox, no value, no branch, and nothing of a refused task', async () => {
    const { print, config } = createRepository();
    const never = ['--no-sandbox', '--allow-host', 'localhost', '--env', 'KEY=hidden', '--branch', 'fix'];

    const { stderr } = await print([...never, '--agent', 'codex', '--save']);
    const refused = await print(['--budget', 'much', '--save']);

    expect(stderr).toMatch(/Never saved: --no-sandbox --branch --allow-host localhost --env KEY=\.\.\.$/);
    expect(refused.exitCode).toBe(2);
    expect(config().match(/^mandate.*/gm)).toEqual(['mandate.agent=codex']);
  });

  it('does not confirm what something else has written', async () => {
    const { folder, git, print } = createRepository();
    await print(['--agent', 'codex', '--allow-host', 'example.com', '--save']);
    git(folder, 'config', '--add', 'mandate.allowHost', 'example.org');

    const refusals = [await print(), await print(['--check', 'true', '--save'])];
    const confirmed = await print(['--allow-host', 'example.org', '--save']);

    for (const each of refusals)
      expect(each).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/did not write.*example\.org/) });
    expect(confirmed.exitCode).toBe(0);
    expect((await print()).stage?.agent.sandbox).toEqual({ hosts: ['example.org'] });
  });
});

// Only the `script` of util-linux has these options.
it.runIf(spawnSync('script', ['--version']).status === 0)(
  'asks once at a terminal about proposed and foreign options',
  async () => {
    const program = await built();
    const [accepting, declining] = [createRepository(NPM), createRepository(NPM)];
    // The questions come before the budget is refused.
    const command = [process.execPath, program, 'do', 'round', '--agent', 'codex', '--budget', 'much']
      .map(quoteForShell)
      .join(' ');
    const answer = ({ folder, env }: typeof accepting, input: string): string =>
      spawnSync('script', ['-qec', command, '/dev/null'], { cwd: folder, env, input, encoding: 'utf8' }).stdout;

    expect(answer(accepting, '\n')).toContain("suggest: --setup 'npm ci' --check 'npm test'");
    accepting.git(accepting.folder, 'config', 'mandate.signoff', 'yes');
    expect(answer(accepting, 'y\n')).toContain('did not write: --signoff');
    answer(declining, 'n\n');

    expect((await accepting.print(['--agent', 'codex'])).stage?.repository).toMatchObject({
      setup: ['sh', '-c', 'npm ci'],
      signoff: true,
    });
    expect(answer(declining, '\n')).not.toContain('suggest');
    expect(declining.config()).not.toMatch(/^mandate/m);
  },
);

it('proposes commands only for a repository that has tests', () => {
  const { root } = createGitWorld();
  const propose = (name: string, files: Files) => {
    writeFiles(path.join(root, name), files);
    return proposeCommands(path.join(root, name))?.check;
  };
  const untested = {
    'package.json': JSON.stringify({ scripts: { test: 'echo "Error: no test specified" && exit 1' } }),
  };

  expect(propose('a', { ...NPM, 'pnpm-lock.yaml': '' })).toEqual(['pnpm test']);
  expect(propose('b', { ...NPM, ...untested, 'go.mod': '' })).toEqual(['go test ./...']);
  expect(propose('c', untested)).toBeUndefined();
  expect(propose('d', { 'setup.py': '', 'tests/test_cart.py': '' })).toEqual(['.venv/bin/python -m pytest']);
  expect(propose('e', { 'setup.py': '' })).toBeUndefined();
});
