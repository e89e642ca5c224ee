import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { stageForCheck } from '../../../src/agent-runtime/coding/staged-checks.ts';
import type { InboxItem } from '../../../src/client.ts';
import { restoreGitFolder } from '../../../src/git/staged.ts';
import { createGitWorld } from '../../support/git-world.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startScriptedTask } from '../../support/scripted-task.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

const WRITE = 'echo 2 > cart.js; say "Round"';
const notesOf = ({ context }: InboxItem): string => JSON.stringify(context);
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
    expect([task.pushed('cart.js'), notesOf(review)]).toEqual(['own', expect.not.stringContaining('hook')]);
  });

  it.each([
    ['stages it', 'echo tidy > cart.js; git add cart.js'],
    ['fails for it', 'grep -q tidy cart.js || { echo tidy > cart.js; exit 1; }'],
  ])('has what it reformats checked and pushed if it %s, but not its caches', async (_how, format) => {
    const hook = `touch cache; git diff --cached --quiet && exit 0; ${format}`;
    const task = await startScriptedTask(mandate, [WRITE], { hook, repository, checks: ['grep -q tidy cart.js'] });

    await task.decideNext();
    await task.result();

    expect(task.pushed('cart.js')).toBe('tidy');
    expect(() => task.pushed('cache')).toThrow(/does not exist/);
  });

  it.each([
    ['a program', 'git diff --cached --quiet || absent-linter', /could not run.*absent-linter/],
    ['a module', 'echo No module named pre_commit; exit 1', /could not run.*No module named/],
  ])('is named in the review if it lacks %s', async (_what, hook, concern) => {
    const task = await startScriptedTask(mandate, [WRITE], { hook, repository });

    expect(notesOf(await task.decideNext())).toMatch(concern);
    expect((await task.result()).status).toBe('completed');
  });

  it('still refuses if only the change lacks a module', async () => {
    const hook = 'if grep -q bad cart.js; then echo "Cannot find module bad"; exit 1; fi';
    const task = await startScriptedTask(mandate, ['echo bad > cart.js; say "Round"', WRITE], { hook, repository });

    await task.decideNext();
    await task.result();

    expect(task.pushed('cart.js')).toBe('2');
  });

  it.each([[{}], [{ ...repository, hooks: false }]])('does not run in a pipeline with %j', async (given) => {
    const task = await startScriptedTask(mandate, [WRITE], { hook: 'exit 1', repository: given });

    expect(notesOf(await task.decideNext())).toContain('do not run: pre-commit');
    await task.result();
  });

  it("leaves the agent's git folder to be restored if the worker dies", async () => {
    const { tree, clone } = createGitWorld();
    await clone();
    const head = readFileSync(path.join(tree, '.git/HEAD'), 'utf8');
    renameSync(path.join(tree, '.git'), `${tree}.git`);
    mkdirSync(path.join(tree, '.git/hooks'), { recursive: true });

    await restoreGitFolder(tree);
    await restoreGitFolder(tree);

    expect([readFileSync(path.join(tree, '.git/HEAD'), 'utf8'), existsSync(`${tree}.git`)]).toEqual([head, false]);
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
