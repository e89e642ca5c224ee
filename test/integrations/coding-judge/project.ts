import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { loadCodingAgentRules } from '../../../src/rules/file.ts';
import { STARTS_NOW } from '../../../src/integrations/coding-judge/session/log-call.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall, type Judgement } from '../../../src/integrations/coding-judge/rule-set.ts';

type Texts = Readonly<Record<string, string | object>>;

/** Creates a folder that is deleted after the test. */
export function createFolder(files: Texts = {}): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-judge-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return writeFiles(folder, files);
}

export function writeFiles(folder: string, files: Texts): string {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  }
  return folder;
}

export function git(cwd: string, ...args: readonly string[]): void {
  const settings = ['user.name=ana', 'user.email=ana@example.com', 'protocol.file.allow=always'];
  execFileSync('git', [...settings.flatMap((each) => ['-c', each]), ...args], { cwd, stdio: 'pipe' });
}

/** Creates a repository with the files in one commit on `main`. */
export function createRepository(files: Texts = { 'a.js': 'one\n' }): string {
  const folder = writeFiles(join(createFolder(), 'shop'), files);
  git(folder, 'init', '--initial-branch=main');
  git(folder, 'add', '.');
  git(folder, 'commit', '-m', 'one');
  return folder;
}

/** Judges a command as a hook does in this folder, at the start of a session. */
export function judgeIn(folder: string, command: string): Judgement {
  const context = { ...createLocalContext(folder), session: STARTS_NOW };
  return judgeCall({ tool: 'Bash', input: { command } }, context, loadCodingAgentRules(context.project).rules);
}

/** Returns the commands whose verdict is not the expected one. */
export function listMisjudged(folder: string, verdict: string, commands: readonly string[]): readonly string[] {
  return commands.filter((command) => judgeIn(folder, command).verdict !== verdict);
}
