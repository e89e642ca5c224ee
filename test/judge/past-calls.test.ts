import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import Database from 'libsql';
import { afterAll, expect, it } from 'vitest';
import { pastReportText, judgePastCalls } from '../../src/cli/agent/past-calls.ts';
import { toVersion2 } from '../../src/cli/rules/compare-versions.ts';
import { DEFAULT_RULES } from '../../src/judge/rule-set.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';

const home = mkdtempSync(join(tmpdir(), 'mandate-past-'));
const project = join(home, 'shop');
afterAll(() => rmSync(home, { recursive: true }));

function record(file: string, lines: readonly object[]): void {
  mkdirSync(dirname(join(home, file)), { recursive: true });
  // The last line of a running session is incomplete.
  writeFileSync(join(home, file), `${lines.map((line) => JSON.stringify(line)).join('\n')}\n{"type":`);
}

/** Records a call as opencode 1.19 does, in the tables and columns that matter here. */
function recordOpencode(call: object): void {
  const folder = join(home, '.local/share/opencode');
  mkdirSync(folder, { recursive: true });
  const database = new Database(join(folder, 'opencode.db'));
  database.exec(`
    CREATE TABLE session (id text PRIMARY KEY, directory text NOT NULL);
    CREATE TABLE part (id text PRIMARY KEY, session_id text, time_created integer NOT NULL, data text NOT NULL)`);
  database.prepare('INSERT INTO session VALUES (?, ?)').run('s1', project);
  const insert = database.prepare('INSERT INTO part VALUES (?, ?, ?, ?)');
  insert.run('p1', 's1', Date.now(), JSON.stringify({ type: 'text', text: 'npm publish' }));
  insert.run('p2', 's1', Date.now(), JSON.stringify({ type: 'tool', ...call }));
  database.close();
}

it('judges the recorded calls of a project once each, by the branch of that time', () => {
  const push = { type: 'tool_use', id: 'c1', name: 'Bash', input: { command: 'git push --force' } };
  const claude = { type: 'assistant', cwd: project, message: { content: [{ type: 'text', text: 'x' }, push] } };
  record('.claude/projects/shop/1.jsonl', [
    { ...claude, gitBranch: 'main' },
    { ...claude, gitBranch: 'main' },
  ]);
  record('.claude/projects/blog/2.jsonl', [{ ...claude, cwd: join(home, 'blog') }]);
  record('.codex/sessions/2026/01/05/3.jsonl', [
    { type: 'session_meta', payload: { cwd: project } },
    { payload: { type: 'function_call', call_id: 'c2', name: 'exec_command', arguments: '{"cmd":"npm publish"}' } },
    { payload: { type: 'function_call', call_id: 'c3', name: 'exec_command', arguments: '{"cmd":"npm test"}' } },
  ]);
  record('.gemini/tmp/shop/chats/4.jsonl', [
    { toolCalls: [{ id: 'c4', name: 'run_shell_command', args: { command: 'git push --force origin fix' } }] },
  ]);

  recordOpencode({ tool: 'bash', state: { input: { command: 'npm publish --tag next' } } });

  const report = judgePastCalls(project, home, 0, DEFAULT_RULES);
  expect(report).toMatchObject({ sessions: 4, calls: 5, allowed: 2, denied: 1, asked: 2 });
  expect(pastReportText(report).split('\n')).toEqual([
    '5 calls in 4 sessions: the rules would allow 2, deny 1, and ask you about 2.',
    expect.stringMatching(/^ +1 {2}denied {2}rewrite-shared-branch +git push --force$/),
    expect.stringMatching(/^ +1 {2}asked {3}publish +npm publish$/),
    expect.stringMatching(/^ +1 {2}asked {3}publish +npm publish --tag next$/),
  ]);
  expect(judgePastCalls(project, home, Date.now() + 60_000, DEFAULT_RULES).calls).toBe(0);
});

it('finds the recorded calls of a project on Windows', () => {
  const input = { command: 'npm publish' };
  const content = [{ type: 'tool_use', id: 'c5', name: 'Bash', input }];
  record('.claude/projects/till/5.jsonl', [
    { type: 'assistant', cwd: String.raw`C:\code\till\app`, message: { content } },
  ]);

  expect(judgePastCalls('c:/code/till', home, 0, DEFAULT_RULES)).toMatchObject({ calls: 1, asked: 1 });
  expect(judgePastCalls(String.raw`C:\code\till`, home, 0, DEFAULT_RULES)).toMatchObject({ calls: 1, asked: 1 });
});

it('counts a denied call with "# ask:" as asked, in the folder that the client was given', () => {
  const till = join(home, 'kiosk');
  const content = [{ type: 'tool_use', id: 'c6', name: 'Bash', input: { command: 'dropdb shop # ask: it is a copy' } }];
  record('work/projects/kiosk/6.jsonl', [{ type: 'assistant', cwd: till, message: { content } }]);

  const report = judgePastCalls(till, home, 0, DEFAULT_RULES, { CLAUDE_CONFIG_DIR: join(home, 'work') });
  expect(report).toMatchObject({ denied: 0, asked: 1 });
  expect(pastReportText(report)).toMatch(/^1 call in 1 session:/);
});

function recordCommands(name: string, commands: readonly (readonly [command: string, timestamp?: string])[]): string {
  const cwd = join(home, name);
  const lines = commands.map(([command, timestamp], id) => ({
    cwd,
    timestamp,
    message: { content: [{ type: 'tool_use', id: `c${id}`, name: 'Bash', input: { command } }] },
  }));
  record(`.claude/projects/${name}/1.jsonl`, lines);
  return cwd;
}

it('judges each call at its own time', () => {
  const folder = recordCommands('clock', [
    ['make friday', '2021-01-01T12:00:00Z'],
    ['make monday', '2021-01-04T12:00:00Z'],
  ]);
  const rules = parseCodingAgentRules('r.yaml', 'deny: [{ run: make, when: now.getDayOfWeek("UTC") == 5 }]');

  expect(judgePastCalls(folder, home, 0, rules)).toMatchObject({ allowed: 1, stopped: [{ call: 'make friday' }] });
});

it('counts the calls that version 2 would judge otherwise', () => {
  const folder = recordCommands('order', [['make test'], ['make deploy'], ['ls']]);
  const rules = parseCodingAgentRules('r.yaml', 'allow: [make test]\ndeny: [make]');

  expect(judgePastCalls(folder, home, 0, rules, {}, toVersion2(rules)).version2).toEqual({ calls: 3, changed: 1 });
  expect([toVersion2(DEFAULT_RULES), toVersion2({ ...rules, version: 2 })]).toEqual([undefined, undefined]);
});
