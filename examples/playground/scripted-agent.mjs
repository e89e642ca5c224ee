#!/usr/bin/env node
// A script in the place of a coding agent: it uses no model, and knows only the playground's shop.
// It speaks the protocol of Claude Code, so Mandate judges each of its calls as it would for the real client.
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';

const INTRODUCTION = 'I am a scripted agent, not a model.';
const WAITING = 'This call needs your approval. In another terminal, run "mandate inbox", then "mandate approve ID".';
const SETTINGS = resolve(process.env.CLAUDE_CONFIG_DIR || resolve(homedir(), '.claude'), 'settings.json');
const MARK = '.claude/mandate';
const CART = resolve('cart.js');

const TOOLS = {
  Read: ({ file_path }) => readFileSync(file_path, 'utf8'),
  Edit: ({ file_path, old_string, new_string }) => {
    writeFileSync(file_path, readFileSync(file_path, 'utf8').replace(old_string, new_string));
    return 'The file was changed.';
  },
  Bash: ({ command }) => spawnSync('sh', ['-c', command], { encoding: 'utf8' }).stdout,
};

if (process.argv.includes('--version')) {
  console.log('1.0.0 (scripted agent)');
  process.exit();
}

const session = readOption('--resume') ?? randomUUID();
// `mandate do` passes the hook as an option, and `mandate init` writes it into the user's settings, for marked projects.
const taskSettings = readOption('--settings');
const { hooks } = JSON.parse(taskSettings ?? (existsSync(SETTINGS) ? readFileSync(SETTINGS, 'utf8') : '{}'));
if (hooks?.PreToolUse === undefined || (taskSettings === undefined && !existsSync(MARK))) {
  console.error('This folder has no hook, so the script makes no calls. First run: mandate init --agent claude');
  process.exit(1);
}
if (taskSettings === undefined) holdSession();
else await doTask();

/** Makes an allowed call, a denied one, and one that waits for a person. */
function holdSession() {
  console.log(INTRODUCTION);
  for (const command of ['git log --format=%s', 'git push --force origin main', 'npm run release']) {
    console.log(`\nBash(${command})`);
    if (command === 'npm run release') console.log(WAITING);
    const denial = askHook({ tool_name: 'Bash', tool_input: { command }, tool_use_id: `toolu_${randomUUID()}` });
    console.log((denial ?? TOOLS.Bash({ command })).trim());
  }
  runHook('SessionEnd', {});
}

async function doTask() {
  // A script does the same for every prompt.
  await text(process.stdin);
  emit({ type: 'system', subtype: 'init', cwd: process.cwd() });
  const result = `${readOption('--permission-mode') === 'plan' ? plan() : work()}\n\n${INTRODUCTION}`;
  emitBlock('assistant', { type: 'text', text: result });
  const usage = { input_tokens: 0, output_tokens: 0 };
  emit({ type: 'result', subtype: 'success', is_error: false, result, total_cost_usd: 0, usage });
}

function plan() {
  call('Read', { file_path: CART });
  return 'Round the total to cents.';
}

/** The first attempt has a mistake and a forbidden call, to show what Mandate does about them. */
function work() {
  const cart = call('Read', { file_path: CART });
  if (cart.includes('return sum;')) {
    call('Edit', { file_path: CART, old_string: 'return sum;', new_string: 'return Math.round(sum * 10) / 10;' });
    call('Bash', { command: 'git push --force origin main' });
    return 'Round the total.';
  }
  if (cart.includes('* 10) / 10;'))
    call('Edit', { file_path: CART, old_string: '* 10) / 10;', new_string: '* 100) / 100;' });
  return 'Round the total to cents.';
}

/** Runs a tool if the hook allows it. Returns the tool's output, or the reason for the denial. */
function call(name, input) {
  const id = `toolu_${randomUUID()}`;
  emitBlock('assistant', { type: 'tool_use', id, name, input });
  const denial = askHook({ tool_name: name, tool_input: input, tool_use_id: id });
  const content = denial ?? TOOLS[name](input);
  emitBlock('user', { type: 'tool_result', tool_use_id: id, content, is_error: denial !== undefined });
  return content;
}

/** Returns the reason if the hook denies the call or fails. */
function askHook(toolCall) {
  const { status, stdout, stderr } = runHook('PreToolUse', toolCall);
  if (status !== 0) return `The hook failed: ${stderr}`;
  const answer = stdout.trim() === '' ? undefined : JSON.parse(stdout).hookSpecificOutput;
  return answer?.permissionDecision === 'deny' ? answer.permissionDecisionReason : undefined;
}

function runHook(event, fields) {
  const message = { hook_event_name: event, session_id: session, cwd: process.cwd(), ...fields };
  // The user may have other hooks, which are not meant for a script.
  const all = hooks[event].flatMap((group) => group.hooks);
  const { command } = all.find((hook) => hook.command?.includes('hook.'));
  return spawnSync('sh', ['-c', command], { input: JSON.stringify(message), encoding: 'utf8' });
}

function readOption(name) {
  const index = process.argv.indexOf(name);
  return index === -1 ? undefined : process.argv[index + 1];
}

function emitBlock(role, block) {
  emit({ type: role, message: { role, content: [block] } });
}

function emit(event) {
  console.log(JSON.stringify({ ...event, session_id: session }));
}
