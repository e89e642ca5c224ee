#!/usr/bin/env node
// Takes the place of Claude Code: asks its hook about a harmless call many times, and reports the times as its message.
import { execFileSync } from 'node:child_process';

const CALLS = 50;

if (process.argv.includes('--version')) process.exit();

const settings = JSON.parse(process.argv[process.argv.indexOf('--settings') + 1]);
const [{ command }] = settings.hooks.PreToolUse[0].hooks;
const call = {
  session_id: 'bench',
  cwd: process.cwd(),
  tool_name: 'Bash',
  tool_input: { command: 'npm test -- --run' },
};
const times = Array.from({ length: CALLS }, () => {
  const began = performance.now();
  const answer = execFileSync('sh', ['-c', command], { input: JSON.stringify(call), encoding: 'utf8' });
  if (answer !== '') throw new Error(`Mandate answered a harmless call with: ${answer}`);
  return Number((performance.now() - began).toFixed(2));
});
console.log(JSON.stringify({ type: 'result', is_error: false, result: JSON.stringify(times) }));
