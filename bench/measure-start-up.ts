import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { startTemporalServer } from '../test/support/temporal-server.ts';
import { PHASES } from '../src/policy/agent/phase.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { timeEmptyNode } from './empty-node.ts';
import type { Figure } from './figure.ts';
import { median } from './statistics.ts';
import { repeatMeasurement } from './repeat-measurement.ts';

export const PROGRAM = fileURLToPath(new URL('../bin/mandate.js', import.meta.url));
const BUILT = fileURLToPath(new URL('../dist/cli/help.json', import.meta.url));
const PIPELINE = fileURLToPath(new URL('./start-up.yaml', import.meta.url));

interface StartUp {
  /** From calling it to the first phase. */
  readonly whole: number;
  /** From when it began to start its server to the first phase. */
  readonly withServer: number;
}

/** `mandate run` on a fresh data folder, to the first phase; beside it, an empty Node and a bare server. */
export async function measureStartUp({ folder, binaryPath }: BenchEnvironment, repeats: number): Promise<Figure[]> {
  if (!existsSync(BUILT)) throw new Error('There is nothing to start; run "npm run build" first.');
  const taken = await repeatMeasurement(repeats, async (turn) => ({
    node: await timeEmptyNode(),
    server: await timeServer(binaryPath, path.join(folder, `start-up-${turn}.db`)),
    run: await timeMandate(path.join(folder, `start-up-${turn}`)),
  }));
  const servers = median(taken.map(({ server }) => server));
  return [
    {
      name: 'start-up of mandate run to the first phase',
      unit: 'ms',
      bare: median(taken.map(({ node }) => node)) + servers,
      mandate: median(taken.map(({ run }) => run.whole)),
      note: 'bare is an empty Node process and an empty development server',
    },
    {
      name: 'from the start of the embedded server to the first phase',
      unit: 'ms',
      bare: servers,
      mandate: median(taken.map(({ run }) => run.withServer)),
      goal: { atMost: 12 },
      note: 'bare is an empty development server, until it answers',
    },
  ];
}

async function timeServer(binary: string, dataFile: string): Promise<number> {
  const began = performance.now();
  const server = await startTemporalServer({ binary, dataFile, uiPort: null });
  const elapsed = performance.now() - began;
  await server.stop();
  return elapsed;
}

async function timeMandate(dataFolder: string): Promise<StartUp> {
  const began = Date.now();
  const child = spawn(process.execPath, [PROGRAM, 'run', PIPELINE, '--json'], {
    env: environment(dataFolder),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const ended = once(child, 'exit');
  const said: string[] = [];
  createInterface(child.stderr).on('line', (line) => said.push(line));
  let begun: number | undefined;
  for await (const line of createInterface(child.stdout)) {
    if (PHASES.some((phase) => line.includes(phase))) begun ??= Date.now();
  }
  const [code] = (await ended) as [number | null];
  if (begun === undefined) {
    throw new Error(`mandate run ended with exit code ${code} and told of no phase. It wrote:\n${said.join('\n')}`);
  }
  // Taken just before the server is started.
  const { birthtimeMs } = statSync(path.join(dataFolder, 'dev.lock'));
  return { whole: begun - began, withServer: begun - birthtimeMs };
}

/** A user's on a fresh machine, which has the server's program in its cache already. */
export function environment(dataFolder: string): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(
    ([name]) =>
      !/^(MANDATE_|TEMPORAL_|DATABASE_URL)/.test(name) || name === 'MANDATE_CACHE' || name === 'TEMPORAL_CLI_PATH',
  );
  return { ...Object.fromEntries(own), MANDATE_DATA: dataFolder };
}
