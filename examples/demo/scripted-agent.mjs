#!/usr/bin/env node
// A script in the place of a coding agent: it uses no model, and can only repair the cart of `npm start`.
// It speaks the protocol of Claude Code, so Mandate judges each of its calls as it would for the real client.
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';

const INTRODUCTION = 'I am a scripted agent, not a model.';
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
const [hook] = JSON.parse(readOption('--settings')).hooks.PreToolUse[0].hooks;
// A script does the same for every prompt.
await text(process.stdin);
emit({ type: 'system', subtype: 'init', cwd: process.cwd() });
const result = `${readOption('--permission-mode') === 'plan' ? plan() : work()}\n\n${INTRODUCTION}`;
emitBlock('assistant', { type: 'text', text: result });
const usage = { input_tokens: 0, output_tokens: 0 };
emit({ type: 'result', subtype: 'success', is_error: false, result, total_cost_usd: 0, usage });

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
  const message = { hook_event_name: 'PreToolUse', session_id: session, cwd: process.cwd(), ...toolCall };
  const options = { input: JSON.stringify(message), encoding: 'utf8' };
  const { status, stdout, stderr } = spawnSync('sh', ['-c', hook.command], options);
  if (status !== 0) return `The hook failed: ${stderr}`;
  const answer = stdout.trim() === '' ? undefined : JSON.parse(stdout).hookSpecificOutput;
  return answer?.permissionDecision === 'deny' ? answer.permissionDecisionReason : undefined;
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
