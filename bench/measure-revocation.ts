import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { endProcessGroup } from '../src/agent-runtime/command/process.ts';
import { createMandate, type Mandate } from '../src/client.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { figureOfTimes, type Figure, type Times } from './figure.ts';
import { repeatMeasurement } from './repeat-measurement.ts';

const PROGRAM = fileURLToPath(new URL('./stubborn-agent.mjs', import.meta.url));
// What Mandate gives a program between SIGTERM and SIGKILL.
const GRACE_MS = 500;

/**
 * From the order to the end of the agent's program and its child, neither of which heeds SIGTERM; beside it, the same
 * group ended by hand, with the same time to obey. The command adds its own start, which is measured with the other commands.
 */
export async function measureRevocation(environment: BenchEnvironment, samples: number): Promise<Figure[]> {
  const [, variant] = environment.variants;
  const worker = await environment.startWorker(variant, undefined, true);
  const mandate = createMandate(environment.client);
  const times = await repeatMeasurement(samples, async (sample): Promise<Times> => {
    const agent = `stubborn-${sample}`;
    const byHand = spawn(process.execPath, [PROGRAM], { detached: true, stdio: 'pipe' });
    byHand.stdin.write(`${JSON.stringify({ workspace: environment.folder })}\n`);
    const pids = await pidsIn(path.join(environment.folder, 'pids'));
    await rm(path.join(environment.folder, 'pids'));
    return {
      bare: await untilGone(pids, () => endProcessGroup(byHand.pid ?? 0, GRACE_MS)),
      mandate: await untilGone(await startAgent(mandate, agent, environment.folder), () => revoke(mandate, agent)),
    };
  });
  await worker.stop();
  const figure = (name: string, share: number): Figure =>
    figureOfTimes(`revoke to program dead, ${name}`, times, share, { atMost: 4 });
  return [figure('p50', 0.5), figure('the slowest', 1)];
}

/** The process ids of its program and the child of that. */
async function startAgent(mandate: Mandate, id: string, folder: string): Promise<number[]> {
  const { runId } = await mandate.start({
    requester: 'bench',
    pipeline: {
      name: 'revocation',
      stages: [
        {
          kind: 'agent',
          name: 'work',
          agent: { id, adapter: 'command', command: [process.execPath, PROGRAM], objective: 'Stay.' },
        },
      ],
    },
  });
  return pidsIn(path.join(folder, 'data', 'workspaces', runId, 'work', 'pids'));
}

async function pidsIn(file: string): Promise<number[]> {
  while (!existsSync(file) || readFileSync(file, 'utf8') === '') await sleep(20);
  return readFileSync(file, 'utf8').split(' ').map(Number);
}

async function revoke(mandate: Mandate, agent: string): Promise<void> {
  const { outcome } = await mandate.orderAgent({ agent, order: 'revoke', by: 'bench', reason: 'measured' });
  if (outcome !== 'accepted') throw new Error(`The order to revoke ${agent} was answered with ${outcome}.`);
}

async function untilGone(pids: readonly number[], end: () => Promise<void>): Promise<number> {
  const began = performance.now();
  const ending = end();
  while (pids.some(isAlive)) await sleep(5);
  const elapsed = performance.now() - began;
  await ending;
  return elapsed;
}

function isAlive(pid: number): boolean {
  try {
    // One that nobody has fetched yet is dead all the same.
    return !/^\d+ \(.*\) Z/.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}
