import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import {
  findRunningHookServer,
  HOOK_FOLDER,
  postToServer,
  type HookServer,
} from '../src/integrations/hook/hook-server.ts';
import { USER_HOOK } from '../src/files/hook/folder.ts';
import { getCacheFolder } from '../src/config/cache-folder.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { EMPTY_NODE, timeEmptyNode } from './empty-node.ts';
import { figureOfTimes, type Figure, type Times } from './figure.ts';
import { measureDeletion } from './measure-deletion.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import { median, percentile } from './statistics.ts';

const PROGRAM = fileURLToPath(new URL('../bin/mandate.js', import.meta.url));
const SESSIONS = 50;
const CALLS_PER_SECOND = 2;
const WARM_UP_SECONDS = 2;

interface HookSizes {
  /** Calls of the hook, one at a time. */
  readonly calls: number;
  /** The duration of the calls of all sessions. */
  readonly seconds: number;
  /** The size of the repository for a deletion. */
  readonly files: number;
}

/** What the hook adds to an allowed call of a coding agent, with and without a running Mandate. */
export async function measureHooks(
  { folder }: BenchEnvironment,
  { calls, seconds, files }: HookSizes,
): Promise<Figure[]> {
  const home = path.join(folder, 'home');
  const project = path.join(folder, 'project');
  const data = path.join(folder, 'hook-data');
  const env = { ...process.env, HOME: home, MANDATE_DATA: data, MANDATE_CACHE: getCacheFolder(process.env) };
  await mkdir(path.join(home, '.claude'), { recursive: true });
  await mkdir(path.join(project, '.git'), { recursive: true });
  await promisify(execFile)(process.execPath, [PROGRAM, 'init', '--yes', '--no-start'], { cwd: project, env });
  const hookFolder = path.join(data, HOOK_FOLDER);
  const hook = ['sh', path.join(hookFolder, 'hook.sh'), 'claude', USER_HOOK];

  const timeBoth = async (session: string): Promise<Times> => ({
    bare: await timeEmptyNode(),
    mandate: await timeProgram(hook, env, callOf(session, project)),
  });
  const alone = await repeatMeasurement(calls, () => timeBoth('alone'));
  const deletion = measureDeletion({ folder }, files);
  const dev = spawn(process.execPath, [PROGRAM, 'dev'], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  try {
    for await (const line of createInterface(dev.stderr)) if (line.startsWith('Ready')) break;
    dev.stderr.resume();
    const server = findRunningHookServer(hookFolder);
    if (server === undefined) throw new Error('Mandate has ended at its start. See why with: mandate dev');
    await timeSessions(server, project, WARM_UP_SECONDS);
    const running = await repeatMeasurement(calls, () => timeBoth('running'));
    const node = median(running.map(({ bare }) => bare));
    const answers = await timeSessions(server, project, seconds);
    const figures = [
      figureOfTimes('hook for an allowed call, Mandate not running', alone, 0.5, { atMost: 2 }),
      figureOfTimes('hook for an allowed call, p50', running, 0.5, { atMost: 0.75 }),
      {
        name: `answer to a hook, ${SESSIONS} sessions with ${CALLS_PER_SECOND} calls a second each, p99`,
        unit: 'ms',
        bare: node,
        mandate: percentile(answers, 0.99),
        goal: { atMost: 1.25 },
      },
    ];
    return [...figures.map((figure) => ({ ...figure, note: EMPTY_NODE })), deletion];
  } finally {
    dev.kill('SIGTERM');
    await once(dev, 'exit');
  }
}

function callOf(session: string, cwd: string): string {
  return JSON.stringify({ session_id: session, cwd, tool_name: 'Bash', tool_input: { command: 'npm test -- --run' } });
}

async function timeProgram(
  [program = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
  input: string,
): Promise<number> {
  const began = performance.now();
  const child = spawn(program, args, { env, stdio: ['pipe', 'pipe', 'ignore'] });
  child.stdin.end(input);
  let output = '';
  child.stdout.on('data', (part: Buffer) => (output += part.toString()));
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0 || output !== '') throw new Error(`${program} ended with ${code}, and printed: ${output}`);
  return performance.now() - began;
}

/** The times of all answers, while sessions make calls at their own pace. */
async function timeSessions(server: HookServer, project: string, seconds: number): Promise<number[]> {
  const times: number[] = [];
  const session = async (_: unknown, index: number): Promise<void> => {
    const call = callOf(`session-${index}`, project);
    await sleep((index * 1_000) / SESSIONS / CALLS_PER_SECOND);
    const began = performance.now();
    for (let count = 0; count < seconds * CALLS_PER_SECOND; count += 1) {
      await sleep(Math.max(0, began + (count * 1_000) / CALLS_PER_SECOND - performance.now()));
      const sent = performance.now();
      const answer = await postToServer(server, 'claude', call);
      if (answer?.text !== 'mandate ') throw new Error(`Mandate answered a harmless call with: ${answer?.text}`);
      times.push(performance.now() - sent);
    }
  };
  await Promise.all(Array.from({ length: SESSIONS }, session));
  return times;
}
