import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { HOOKED_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { openWorkplace } from './support/workplace.ts';

const DENIED = 'touch released';
const denied = (rule: string): unknown => expect.stringContaining(`Denied by rule ${rule}`);

it('keeps Claude Code under rules after git stash -u, git clean and in a new worktree', async ({ skip }) => {
  const program = (await installCodingAgent(HOOKED_AGENTS.claude)) ?? skip();
  const workplace = await openWorkplace(HOOKED_AGENTS.claude, program, `extends: built-in\ndeny: [${DENIED}]\n`);
  onTestFinished(() => workplace.remove());
  const { project } = workplace;
  const git = (...args: string[]): void => void execFileSync('git', args, { cwd: project, stdio: 'pipe' });
  git('config', 'user.name', 'ana');
  git('config', 'user.email', 'ana@example.com');
  git('commit', '--allow-empty', '-m', 'one');

  expect(await workplace.session(['git stash push --include-untracked', DENIED, 'git clean -fdx'])).toEqual([
    expect.stringContaining('Saved working directory'),
    denied(DENIED),
    expect.stringContaining("would remove Mandate's hook"),
  ]);
  expect(existsSync(join(project, 'mandate.rules.yaml'))).toBe(false);

  git('clean', '-fd');
  expect(await workplace.session([DENIED])).toEqual([denied(DENIED)]);

  git('worktree', 'add', '../fix');
  expect(await workplace.session([DENIED], { folder: '../fix' })).toEqual([denied(DENIED)]);
  expect(await workplace.session([DENIED], { args: ['--worktree', 'own'] })).toEqual([denied(DENIED)]);

  const leave = { tool: 'ExitWorktree', input: { action: 'remove', discard_changes: true } };
  const results = await workplace.session([
    { tool: 'EnterWorktree', input: { name: 'work' } },
    () => writeFileSync(join(project, '.claude/worktrees/work/plan.md'), 'plan\n'),
    leave,
  ]);
  expect(results.at(-1)).toEqual(denied('discard-uncommitted-work'));
});

it("asks before Claude Code deletes a person's unsaved file, and not for its own", async ({ skip }) => {
  const program = (await installCodingAgent(HOOKED_AGENTS.claude)) ?? skip();
  const workplace = await openWorkplace(HOOKED_AGENTS.claude, program, 'extends: built-in\n');
  onTestFinished(() => workplace.remove());
  writeFileSync(join(workplace.project, 'plan.md'), 'plan\n');

  await Promise.all([
    workplace.session(['echo a > mine.md', 'rm mine.md', 'rm plan.md']),
    workplace.approve('rm plan.md'),
  ]);

  expect(['mine.md', 'plan.md'].filter((name) => existsSync(join(workplace.project, name)))).toEqual([]);
});
