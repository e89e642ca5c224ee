import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createShop, gitIn, SCRIPTED_AGENT } from '../test/support/shop.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { EMPTY_NODE, timeEmptyNode } from './empty-node.ts';
import type { Figure } from './figure.ts';
import { environment, PROGRAM } from './measure-start-up.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import { median } from './statistics.ts';

const CALLING_AGENT = fileURLToPath(new URL('calling-agent.mjs', import.meta.url));
const TASK = ['do', 'fix the cart', '--program', SCRIPTED_AGENT, '--json'];

/** `mandate do`, until the sandboxed agent makes its first call, beside a clone and the same agent without Mandate. */
export async function measureTask({ folder }: BenchEnvironment, repeats: number): Promise<Figure[]> {
  const taken = await repeatMeasurement(repeats, async (turn) => {
    const root = path.join(folder, `task-${turn}`);
    mkdirSync(root);
    const shell = { cwd: createShop(root).checkout, env: environment(path.join(root, 'data')) };
    try {
      const first = await timeTask(shell);
      const [bare, later] = [await timeBare(root), await timeTask(shell)];
      return { first, bare, later, node: await timeEmptyNode(), calls: await timeCalls(shell) };
    } finally {
      await promisify(execFile)(process.execPath, [PROGRAM, 'dev', '--stop'], shell);
    }
  });
  const figure = (name: string, which: 'first' | 'later'): Figure => ({
    name: `mandate do to the agent's first call, ${name}`,
    unit: 'ms',
    bare: median(taken.map(({ bare }) => bare)),
    mandate: median(taken.map((each) => each[which])),
    note: 'with a scripted agent; bare is git clone and the agent alone',
  });
  return [
    { ...figure('Mandate is running', 'later'), goal: { atMost: 16 } },
    figure('with the first start of Mandate', 'first'),
    {
      name: 'hook for an allowed call in a sandboxed run, p50',
      unit: 'ms',
      bare: median(taken.map(({ node }) => node)),
      mandate: median(taken.flatMap(({ calls }) => calls)),
      goal: { atMost: 0.75 },
      note: EMPTY_NODE,
    },
  ];
}

/** Clones the shop, and lets the agent plan with a hook that allows everything. */
async function timeBare(root: string): Promise<number> {
  const began = Date.now();
  gitIn(root, 'clone', 'remote.git', 'bare');
  const settings = JSON.stringify({ hooks: { PreToolUse: [{ hooks: [{ command: 'cat >/dev/null # hook.sh' }] }] } });
  const args = ['--permission-mode', 'plan', '--settings', settings];
  const agent = promisify(execFile)(SCRIPTED_AGENT, args, { cwd: path.join(root, 'bare') });
  agent.child.stdin?.end();
  await agent;
  return Date.now() - began;
}

/** Follows the task until its plan waits, so that it does not slow down the next one. */
async function timeTask(shell: { cwd: string; env: NodeJS.ProcessEnv }): Promise<number> {
  const began = Date.now();
  const child = spawn(process.execPath, [PROGRAM, ...TASK], { ...shell, stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = once(child, 'exit');
  let said = '';
  child.stderr.on('data', (part: Buffer) => (said += part.toString()));
  let calledAt: string | undefined;
  for await (const line of createInterface(child.stdout)) {
    const { type, time, body } = JSON.parse(line) as { type: string; time?: string; body?: { event?: string } };
    if (type === 'agent.event' && body?.event === 'call') calledAt ??= time;
    if (type === 'approval.requested') child.kill();
  }
  await ended;
  if (calledAt === undefined) throw new Error(`The agent of mandate do made no call. It wrote:\n${said}`);
  return Date.parse(calledAt) - began;
}

/** Returns how long an agent waited for its hook. Follows the task until its answer waits for a person. */
async function timeCalls(shell: { cwd: string; env: NodeJS.ProcessEnv }): Promise<number[]> {
  const args = [PROGRAM, 'do', 'only call', '--program', CALLING_AGENT, '--no-plan', '--json'];
  const child = spawn(process.execPath, args, { ...shell, stdio: ['ignore', 'pipe', 'ignore'] });
  let times: string | undefined;
  for await (const line of createInterface(child.stdout)) {
    const { type, body } = JSON.parse(line) as { type: string; body?: { event?: string; message?: string } };
    if (body?.event === 'message') times ??= body.message;
    if (type === 'approval.requested') child.kill();
  }
  if (times === undefined) throw new Error('The agent of mandate do reported no times.');
  return JSON.parse(times) as number[];
}
