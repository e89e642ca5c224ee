import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { findFreePorts } from '../src/dev/temporal-server.ts';
import { startTemporalServer } from '../test/support/temporal-server.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { timeEmptyNode } from './empty-node.ts';
import type { Figure } from './figure.ts';
import { environment, PROGRAM } from './measure-start-up.ts';
import type { Size } from './sizes.ts';
import { median } from './statistics.ts';
import { readTreeMegabytes } from './tree-memory.ts';

interface Server {
  readonly pid: number;
  stop(): Promise<unknown>;
}

type Sample = Readonly<Record<'firstMs' | 'restartMs' | 'megabytes', number>>;

/** Compares `mandate start` on SQLite and its embedded Temporal with that Temporal server alone. */
export async function measureTeamServer(
  { folder, binaryPath }: BenchEnvironment,
  { rounds, idleMs }: Size['teamServer'],
): Promise<Figure[]> {
  const taken: { bare: Sample; mandate: Sample }[] = [];
  for (let turn = 0; turn < rounds; turn += 1) {
    const data = path.join(folder, `team-server-${turn}`);
    taken.push({
      bare: await sample(() => startBare(binaryPath, `${data}.db`), idleMs),
      mandate: await sample(() => startMandate(binaryPath, data), idleMs),
    });
  }
  const medians = (field: keyof Sample) => ({
    bare: median(taken.map(({ bare }) => bare[field])),
    mandate: median(taken.map(({ mandate }) => mandate[field])),
  });
  const timing = {
    unit: 'ms',
    goal: { atMost: 12 },
    note: 'bare is an empty Node process and an empty development server',
  };
  return [
    { name: 'mandate start in a new folder, until ready', ...medians('firstMs'), ...timing },
    { name: 'mandate start in the same folder again, until ready', ...medians('restartMs'), ...timing },
    {
      name: 'idle memory of mandate start, with Temporal',
      unit: 'MB',
      ...medians('megabytes'),
      goal: { valueAtMost: 400 },
      note: 'bare is an empty development server',
    },
  ];
}

async function sample(start: () => Promise<Server>, idleMs: number): Promise<Sample> {
  const firstBegan = performance.now();
  const first = await start();
  const firstMs = performance.now() - firstBegan;
  await first.stop();

  const restartBegan = performance.now();
  const restarted = await start();
  const restartMs = performance.now() - restartBegan;
  try {
    await sleep(idleMs);
    return { firstMs, restartMs, megabytes: await readTreeMegabytes(restarted.pid) };
  } finally {
    await restarted.stop();
  }
}

async function startBare(binary: string, dataFile: string): Promise<Server> {
  await timeEmptyNode();
  return startTemporalServer({ binary, dataFile, uiPort: null });
}

async function startMandate(binary: string, dataFolder: string): Promise<Server> {
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  const args = ['start', '--url', `http://${address}`, '--listen', address, '--operator', 'ada'];
  // `mandate start` doesn't search the PATH, and both sides must run the same program.
  const { stdout: temporal } = await execa('which', [binary]);
  const env = { ...environment(dataFolder), TEMPORAL_CLI_PATH: temporal };
  const child = execa(process.execPath, [PROGRAM, ...args], { env, extendEnv: false, reject: false });
  await new Promise<void>((resolve, reject) => {
    createInterface(child.stderr).on('line', (line) => line === 'Ready.' && resolve());
    void child.then(({ stderr }) => reject(new Error(`mandate start ended before it was ready:\n${stderr}`)));
  });
  return {
    pid: child.pid as number,
    stop() {
      child.kill();
      return child;
    },
  };
}
