import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { git } from '../integrations/coding-judge/project.ts';
import { HOOKED_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { END_OF_TURN, openWorkplace } from './support/workplace.ts';

const DENIED = 'touch released';
const denied = (rule: string): unknown => expect.stringContaining(`Denied by rule ${rule}`);

it('keeps Claude Code under rules after git stash -u, git clean and in a new worktree', async ({ skip }) => {
  const program = (await installCodingAgent(HOOKED_AGENTS.claude)) ?? skip();
  const workplace = await openWorkplace(HOOKED_AGENTS.claude, program, `extends: built-in\ndeny: [${DENIED}]\n`);
  onTestFinished(() => workplace.remove());
  const { project } = workplace;
  git(project, 'config', 'user.name', 'ana');
  git(project, 'config', 'user.email', 'ana@example.com');
  git(project, 'commit', '--allow-empty', '-m', 'one');

  expect(await workplace.session(['git stash push --include-untracked', DENIED, 'git clean -fdx'])).toEqual([
    expect.stringContaining('Saved working directory'),
    denied(DENIED),
    denied('discard-uncommitted-work'),
  ]);
  expect(existsSync(join(project, 'mandate.rules.yaml'))).toBe(false);

  git(project, 'clean', '-fd');
  expect(await workplace.session([DENIED])).toEqual([denied(DENIED)]);

  git(project, 'worktree', 'add', '../fix');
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

it('protects a file that a person writes before Claude Code resumes, and lets it restore its own edit', async ({
  skip,
}) => {
  const program = (await installCodingAgent(HOOKED_AGENTS.claude)) ?? skip();
  const workplace = await openWorkplace(HOOKED_AGENTS.claude, program, 'extends: built-in\n');
  onTestFinished(() => workplace.remove());
  const { project } = workplace;
  const cart = join(project, 'cart.js');
  writeFileSync(cart, 'one\n');
  git(project, 'add', 'cart.js');
  git(project, 'commit', '-m', 'one');
  // Without a server, a call that asks is refused with its rule.
  await workplace.mandate('init', '--yes', '--no-start');
  const id = randomUUID();
  const first = [
    { tool: 'Read', input: { file_path: cart } },
    { tool: 'Edit', input: { file_path: cart, old_string: 'one', new_string: 'two' } },
    `node -e "fs.writeFileSync('mi' + 'ne.md', 'a')"`,
  ];
  await workplace.session(first, { args: ['--permission-mode', 'acceptEdits', '--session-id', id] });
  expect(readFileSync(cart, 'utf8')).toBe('two\n');
  expect(existsSync(join(project, 'mine.md'))).toBe(true);
  writeFileSync(join(project, 'plan.md'), 'plan\n');

  // The model counts the replies of the whole conversation.
  const second = [...first, END_OF_TURN, 'rm mine.md', 'git restore cart.js', 'rm plan.md'] as const;
  const results = await workplace.session(second, { args: ['--resume', id] });

  expect(results.at(-1)).toContain('rule delete-unsaved-work');
  expect(['mine.md', 'plan.md'].filter((name) => existsSync(join(project, name)))).toEqual(['plan.md']);
  expect(readFileSync(cart, 'utf8')).toBe('one\n');
});
