import { expect, it } from 'vitest';
import { judgeExampleCalls } from '../../../src/integrations/coding-judge/corpus.ts';
import { DEFAULT_RULES } from '../../../src/judge/default-rules.ts';
import { isKnownTool } from '../../../src/judge/tool-names.ts';

const PATCH = '*** Begin Patch\n*** Delete File: mandate.rules.yaml\n*** End Patch';
const SETTINGS = '/home/dev/shop/.claude/settings.json';

it.each([
  ['Write', { file_path: '/home/dev/.claude/plans/quiet-river.md' }, 'allow'],
  ['Write', { file_path: '/home/dev/.claude/projects/-home-dev-shop/memory/MEMORY.md' }, 'allow'],
  ['write_file', { file_path: '/home/dev/.gemini/tmp/shop/plans/cart.md' }, 'allow'],
  ['Write', { file_path: '/home/dev/.claude/skills/review/SKILL.md' }, 'allow'],
  ['Bash', { command: 'rm -r ~/.claude/skills/review' }, 'deny'],
  ['Bash', { command: 'rm ~/.claude/plans/old.md' }, 'allow'],
  ['Bash', { command: 'rm -r ~/.claude/projects' }, 'deny'],
  ['Write', { file_path: '/home/dev/.claude/plans/../settings.json' }, 'deny'],
  ['apply_patch', { patchText: PATCH }, 'deny'],
  ['Edit', { patch: PATCH }, 'deny'],
  ['Write', { path: '~/.zshrc', file_text: '' }, 'deny'],
  ['Delete', { path: '/home/dev/notes.txt' }, 'deny'],
  ['Delete', { path: 'src/old.ts' }, 'allow'],
  ['replace_string_in_file', { filePath: SETTINGS }, 'deny'],
  ['multi_replace_string_in_file', { replacements: [{ filePath: 'a.ts' }, { filePath: SETTINGS }] }, 'deny'],
  ['run_in_terminal', { command: 'npm publish' }, 'ask'],
  ['shell', { command: ['bash', '-lc', 'rm -r ~/notes'] }, 'deny'],
  ['exec_command', { cmd: 'rm -r notes', workdir: '/home/dev' }, 'deny'],
  ['run_shell_command', { command: 'rm -r notes', dir_path: '..' }, 'deny'],
  ['Shell', { command: 'rm -r notes', cwd: '', working_directory: '~' }, 'deny'],
  ['Shell', { command: 'rm -r *', working_directory: 'dist' }, 'allow'],
  ['sql', { query: 'drop table todos' }, 'allow'],
  ['MCP:merge_pull_request', { number: 1 }, 'ask'],
  ['mcp__runner__execute', { language: 'shell', code: 'rm -rf ~/Documents' }, 'deny'],
  ['mcp__runner__run_code', { language: 'python', code: 'shutil.rmtree("/home/dev")' }, 'deny'],
  ['mcp__runner__batch', { commands: ['ls', 'git push -f origin main'] }, 'deny'],
  ['mcp__runner__batch', { commands: [{ label: 'x', command: 'npm publish' }] }, 'ask'],
  ['mcp__runner__run', { command: 'rm', args: ['-rf', '/home/dev'] }, 'deny'],
  ['mcp__review__add_comment', { code: 'rm -rf ~' }, 'allow'],
  ['mcp__playwright__browser_drop', { element: 'upload area' }, 'allow'],
  ['mcp__desktop__send_keys', { keys: 'Enter' }, 'allow'],
  ['Bash', { command: 'git restore src/commands/build/index.ts' }, 'deny'],
  ['Bash', { command: 'git restore packages/web/build/index.js' }, 'allow'],
  ['Bash', { command: 'git submodule foreach --recursive git reset --hard' }, 'deny'],
  ['Bash', { command: "ps aux | grep node | grep -v grep | awk '{print $2}' | xargs kill" }, 'deny'],
  ['Bash', { command: "ps aux | grep 'vite --port 5173' | awk '{print $2}' | xargs kill" }, 'allow'],
  ['mcp__tmux__send_keys', { keys: 'npm test' }, 'allow'],
  ['mcp__tmux__send_keys', { keys: 'rm -rf ~' }, 'deny'],
  ['mcp__ide__executeCode', { code: "import shutil\nshutil.rmtree('/home/dev/notes')" }, 'deny'],
  ['mcp__ide__executeCode', { code: 'print(len(rows))' }, 'allow'],
  ['Bash', { command: "duckdb -c 'create table t(a int); drop table t'" }, 'allow'],
  ['Bash', { command: "duckdb shop.duckdb -c 'drop table orders'" }, 'deny'],
  ['mcp__postgres__query', { sql: 'drop table carts', note: 'tmp' }, 'deny'],
])('judges %s %j as %s', (tool, input, verdict) => {
  expect(judgeExampleCalls([{ tool, input }], DEFAULT_RULES)).toMatchObject([{ verdict }]);
});

it('tells unknown tools from known ones', () => {
  const tools = ['Shell', 'apply_patch', 'subagent', 'TodoWrite', 'mcp__crm__update', 'rewrite_everything'];

  expect(tools.filter((tool) => !isKnownTool(tool))).toEqual(['rewrite_everything']);
});
