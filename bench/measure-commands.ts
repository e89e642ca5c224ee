import { execFile } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createMandate } from '../src/client.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import { median } from './statistics.ts';
import { repeatMeasurement } from './repeat-measurement.ts';

const PROGRAM = fileURLToPath(new URL('../bin/mandate.js', import.meta.url));
// Node tells nothing of the processor time of its children; bash does, to the millisecond.
const TIMED = 'TIMEFORMAT="%R %U %S"; time "$@" >/dev/null 2>&1';

interface Taken {
  readonly wall: number;
  readonly processor: number;
}

/** What a command costs each time it is called, beside an empty Node; called in turn, so that both meet the same load. */
export async function measureCommands(environment: BenchEnvironment, repeats: number): Promise<Figure[]> {
  const { client, connection, folder, variants, startWorker } = environment;
  const worker = await startWorker(variants[1]);
  const mandate = createMandate(client);
  // Where no server is named, lists come from the tables of this machine.
  const here = {
    PATH: process.env['PATH'] ?? '',
    MANDATE_DATA: path.join(folder, 'data'),
    MANDATE_CACHE: path.join(folder, 'cache'),
  };
  const named = { ...here, TEMPORAL_ADDRESS: connection.options.address };
  const call = (env: NodeJS.ProcessEnv, ...args: string[]): Promise<Taken> => timed([PROGRAM, ...args], env);
  const empty: Taken[] = [];
  const taken = new Map<string, Taken[]>();
  const note = (name: string, one: Taken): void => void taken.set(name, [...(taken.get(name) ?? []), one]);
  try {
    await repeatMeasurement(repeats, async (turn) => {
      const { requestId } = await mandate.ask(aRequest(turn));
      empty.push(await timed(['-e', '0'], here));
      note('--help', await call(here, '--help'));
      note('runs --help', await call(here, 'runs', '--help'));
      note('runs', await call(here, 'runs'));
      note('inbox', await call(here, 'inbox'));
      note('inbox of a named server', await call(named, 'inbox'));
      note('approve', await call(named, 'approve', requestId, '--as', 'ana'));
    });
  } finally {
    await worker.stop();
  }
  const figure = (name: string, what: keyof Taken, goal: Figure['goal']): Figure => ({
    name: `mandate ${name}, ${what} time`,
    unit: 'ms',
    bare: median(empty.map((one) => one[what])),
    // The first call fills the code cache.
    mandate: median((taken.get(name) ?? []).slice(repeats > 1 ? 1 : 0).map((one) => one[what])),
    ...(goal && { goal }),
  });
  return [
    ...['--help', 'runs --help'].flatMap((name) => [
      figure(name, 'wall', { atMost: 1.5 }),
      figure(name, 'processor', { atMost: 2 }),
    ]),
    figure('runs', 'processor', { atMost: 8 }),
    figure('inbox', 'processor', { atMost: 8 }),
    figure('inbox of a named server', 'processor', { atMost: 24 }),
    figure('approve', 'processor', { atMost: 18 }),
  ];
}

async function timed(args: readonly string[], env: NodeJS.ProcessEnv): Promise<Taken> {
  const { stderr } = await promisify(execFile)('bash', ['--norc', '-c', TIMED, 'bash', process.execPath, ...args], {
    env,
  });
  const [wall = 0, user = 0, system = 0] = stderr
    .trim()
    .split(' ')
    .map((seconds) => Number(seconds) * 1_000);
  return { wall, processor: user + system };
}

function aRequest(index: number): Parameters<ReturnType<typeof createMandate>['ask']>[0] {
  return {
    title: `Command ${index}`,
    requester: 'bench',
    approvers: [{ id: 'ana' }],
    action: { kind: 'refund', target: { order: String(index) }, payload: {} },
  };
}
