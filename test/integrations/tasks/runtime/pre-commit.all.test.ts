import { cpSync, existsSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { stageForCheck } from '../../../../src/integrations/tasks/runtime/staged-checks.ts';
import { createMandate, type InboxItem } from '../../../../src/client.ts';
import { undoStaging, withStaged } from '../../../../src/integrations/tasks/git/staged.ts';
import { createGitWorld, writeFiles } from '../../../support/git-world.ts';
import { startMandate, type Mandate } from '../../../support/mandate.ts';
import { startScriptedTask } from '../../../support/scripted-task.ts';
import { until } from '../../../support/until.ts';
import { selectRepetitions } from '../../../support/repetitions.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

const WRITE = 'echo 2 > cart.js; say "Round"';
const notesOf = ({ review }: InboxItem): string => JSON.stringify(review);
const repository = { preCommit: true };
const REFUSE_BAD = 'if git diff --cached | grep -q +bad; then echo NO-BAD-WORDS; exit 1; fi';

describe('the hook pre-commit', () => {
  it("sees the whole change on the task's branch, and its complaint goes back to the agent", async () => {
    const hook = `[ -n "$CI" ] && exit 0; [ "$(git branch --show-current)" = mandate/round ] || exit 1; ${REFUSE_BAD}`;
    const commit = 'git -c user.name=a -c user.email=a@example.com commit --quiet --all --message own';
    const turns = [`echo bad > cart.js; ${commit}; say "Round"`, 'git log -1 --format=%s > cart.js; say "Round"'];
    const task = await startScriptedTask(mandate, turns, { hook, repository });

    const review = await task.decideNext();
    await task.result();

    expect(task.turn(2)).toMatch(/"pre-commit" failed\n.*NO-BAD-WORDS/s);
    expect(task.pushed('cart.js')).toBe('own');
    expect(notesOf(review)).toEqual(expect.stringContaining('pre-commit passed'));
  });

  it.each(
    selectRepetitions([
      ['stages it', 'echo tidy > cart.js; git add cart.js'],
      ['fails for it', 'grep -q tidy cart.js || { echo tidy > cart.js; exit 1; }'],
    ]),
  )('has what it reformats checked and pushed if it %s, but not its caches', async (_how, format) => {
    const hook = `touch cache; git diff --cached --quiet && exit 0; ${format}`;
    const task = await startScriptedTask(mandate, [WRITE], { hook, repository, checks: ['grep -q tidy cart.js'] });

    await task.decideNext();
    await task.result();

    expect(task.pushed('cart.js')).toBe('tidy');
    expect(() => task.pushed('cache')).toThrow(/does not exist/);
  });

  it.each(
    selectRepetitions([
      ['a program, after one round', 'git diff --cached --quiet || absent-linter', /could not run.*absent-linter/, 2],
      ['a module on the base too', 'echo No module named pre_commit; exit 1', /could not run.*No module named/, 1],
    ]),
  )('is named in the review if it lacks %s', async (_what, hook, concern, rounds) => {
    const task = await startScriptedTask(mandate, [WRITE, WRITE], { hook, repository });

    expect(notesOf(await task.decideNext())).toMatch(concern);
    expect((await task.result()).status).toBe('completed');
    expect(task.turn(rounds)).toContain('# Task');
    expect(() => task.turn(rounds + 1)).toThrow(/ENOENT/);
  });

  it.each(selectRepetitions(['Husky', 'a link']))(
    "runs the user's version from its place in the clone, with %s",
    async (kind) => {
      const script = `#!/bin/sh\ncd "$(dirname "$(readlink -f "$0")")/.."\n! grep "$(git config secrets.patterns)$(git config shop.token)" cart.js\n`;
      const prepare = (folder: string, git: (...args: string[]) => string): void => {
        writeFiles(folder, { '.husky/pre-commit': script }, 0o755);
        git('add', '.');
        git('commit', '--message', 'Add a hook');
        git('push', 'origin', 'main');
        git('config', 'secrets.patterns', 'bad');
        git('config', 'shop.token', 'plum');
        if (kind === 'a link')
          return symlinkSync('../../.husky/pre-commit', path.join(folder, '.git/hooks/pre-commit'));
        writeFiles(folder, { '.husky/_/pre-commit': '#!/bin/sh\nsh "${0%/*}/../pre-commit"\n' }, 0o755);
        git('config', 'core.hooksPath', '.husky/_');
      };
      const turns = ['echo bad > cart.js; echo true > .husky/pre-commit; say "Round"', WRITE];
      const task = await startScriptedTask(mandate, turns, { prepare, repository });

      await task.decideNext();
      await task.result();

      expect(task.turn(2)).toContain('refuses the change');
      expect(['cart.js', '.husky/pre-commit'].map((name) => task.pushed(name))).toEqual(['2', 'true']);
      expect(() => task.pushed('.husky/_/pre-commit')).toThrow(/does not exist/);
    },
  );

  it('still refuses if only the change lacks a module', async () => {
    const hook =
      'absent-option; git diff --cached --quiet && exit 0; ! grep bad cart.js || { echo "Cannot find module"; exit 1; }';
    const bad = 'echo bad > cart.js; say "Round"';
    const task = await startScriptedTask(mandate, [bad, bad, WRITE], { hook, repository });

    await task.decideNext();
    await task.result();

    expect(task.pushed('cart.js')).toBe('2');
  });

  it.each(selectRepetitions([[{}], [{ ...repository, hooks: false }]]))(
    'does not run in a pipeline with %j',
    async (given) => {
      const task = await startScriptedTask(mandate, [WRITE], { hook: 'exit 1', repository: given });

      expect(notesOf(await task.decideNext())).not.toContain('pre-commit');
      await task.result();
      expect(task.pushed('cart.js')).toBe('2');
    },
  );

  it('loses no work and adds no file if the worker dies while it runs', async () => {
    const hook = `git diff --cached --quiet && exit 0; here=$(dirname "$(git config remote.origin.url)")
      [ -e "$here/hung" ] && exit 0; git stash --quiet; touch cache "$here/hung"; sleep 600`;
    const task = await startScriptedTask(mandate, [WRITE, 'say "Round"'], { hook, repository });
    await until('the hook', () => existsSync(path.join(task.folder, '../hung')));
    // A copy has the state that a killed process leaves.
    const workspace = path.join(mandate.folder, 'workspaces', task.runId, 'task');
    const left = path.join(task.folder, '../left');
    cpSync(workspace, left, { recursive: true });
    const tree = path.join(left, 'tree');

    await undoStaging({ tree, gitFolder: path.join(left, 'git') }, { env: process.env });
    await createMandate(mandate.client).operate(task.runId, { order: 'cancel', by: 'gus', reason: 'the test is over' });

    expect(readdirSync(tree)).toEqual(['.git', 'cart.js']);
    expect(['cart.js', '.git/HEAD'].map((name) => readFileSync(path.join(tree, name), 'utf8'))).toEqual([
      '2\n',
      'ref: refs/heads/main\n',
    ]);
    await task.result();
  });

  it('sees a merge as git shows it', async () => {
    const world = createGitWorld({ 'cart.js': '1\n' });
    await world.clone();
    const base = world.git(world.folder, 'rev-parse', 'HEAD');
    const staged = { branch: 'fix', parents: [base, base] as const, files: base, config: [] };

    const seen = await withStaged(world, staged, world.options, () =>
      Promise.resolve({ result: world.git(world.tree, 'rev-parse', 'MERGE_HEAD'), kept: [] }),
    );

    expect(seen).toEqual(base);
    expect(existsSync(path.join(world.tree, '.git/MERGE_HEAD'))).toBe(false);
  });
});

describe('a check', () => {
  it('sees the change if it reads staged files, while the next one sees the commit', async () => {
    const checks = [REFUSE_BAD, 'test -z "$(git status --porcelain)"'];
    const task = await startScriptedTask(mandate, ['echo bad > cart.js; say "Round"', WRITE], { checks });

    await task.decideNext();
    await task.result();

    expect(task.turn(2)).toMatch(/failed on a clean checkout.*NO-BAD-WORDS.*--env CI=/s);
    expect(task.pushed('cart.js')).toBe('2');
  });

  it.each([
    ['npx lint-staged', true],
    ['pre-commit run', true],
    ['npm run verify', true],
    ['make lint', true],
    ['./scripts/lint', true],
    ['npm test', false],
    ['pre-commit run --from-ref origin/main --to-ref HEAD', false],
    ['git add . && git diff --cached --exit-code', false],
    ['true # as pre-commit run does', false],
    ['make build', false],
  ])('%s gets staged files: %s', (text, isStaged) => {
    const { folder } = createGitWorld({
      'package.json': JSON.stringify({
        scripts: { test: 'node test.js', verify: 'npm run tidy', tidy: 'lint-staged' },
      }),
      Makefile: 'build:\n\tcc cart.c\nlint:\n\tsh scripts/lint\n',
      'scripts/lint': '#!/bin/sh\ngit diff --staged --check\n',
    });
    const check = { name: 'lint', command: ['sh', '-c', text], timeoutSeconds: 60 };

    expect(stageForCheck(check, folder) !== check).toBe(isStaged);
  });

  it('has no CI, like the agent, if the user passes it empty', async () => {
    vi.stubEnv('CI', '');
    onTestFinished(() => void vi.unstubAllEnvs());
    const turn = 'echo "${CI-unset}" > cart.js; say "Round"';
    const task = await startScriptedTask(mandate, [turn], { checks: ['test -z "${CI+set}"'], environment: ['CI'] });

    await task.decideNext();
    await task.result();

    expect(task.pushed('cart.js')).toBe('unset');
  });
});
