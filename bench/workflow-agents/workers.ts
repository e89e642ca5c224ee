import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { execa } from 'execa';
import { bundleProgram } from '../../test/support/bundle-program.ts';
import type { BenchEnvironment } from '../bench-environment.ts';
import type { Services } from './services.ts';

const MANDATE_WORKER = fileURLToPath(new URL('../../dist/worker.js', import.meta.url));
export const TASK_QUEUE = 'oncall';
const REPORT_USAGE = 'data:text/javascript,process.on("message", () => process.send(process.cpuUsage()))';

/** Resident memory in MB. */
export type WorkerMemory = Readonly<Record<'mandate' | 'user', number>>;

/** Mandate's built worker and the user's worker, each in its own process. */
export interface Workers {
  start(): Promise<void>;
  /** The processor time that Mandate's worker has used so far. */
  readonly measureProcessorMs: () => Promise<number>;
  measureMemory(): Promise<WorkerMemory>;
  /** Sends SIGKILL to both, and waits for them to exit. */
  kill(): Promise<void>;
}

interface WorkerProcess {
  readonly ready: Promise<void>;
  measureMemory(): Promise<number>;
  measureProcessorMs(): Promise<number>;
  kill(): Promise<void>;
}

/** `sections` are added to the configuration file. */
export async function prepareWorkers(
  { folder, settings }: BenchEnvironment,
  services: Services,
  sections: object = {},
): Promise<Workers> {
  const config = path.join(folder, 'workflow-agents.json');
  const workflows = ['oncall', 'notifyAll', 'notifyNext', 'payAll', 'readAll', 'readThenPay'].map((name) => ({
    name,
    taskQueue: TASK_QUEUE,
  }));
  await writeFile(config, JSON.stringify({ workflows, ...sections }));
  const env = {
    ...settings,
    PATH: process.env['PATH'] ?? '',
    NODE_ENV: 'production',
    MANDATE_CONFIG: config,
    MANDATE_WEBHOOK_URLS: `${services.url}/`,
    MANDATE_DRAFT_KEYS: `bench:${randomBytes(32).toString('hex')}`,
  };

  const bundle = path.join(folder, 'agent.bundle.js');
  const workflowsPath = fileURLToPath(new URL('./agent.ts', import.meta.url));
  await writeFile(bundle, (await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') })).code);
  const program = await bundleProgram(
    new URL('../../test/workflows/workflow-agent/children/worker.ts', import.meta.url),
  );
  const userArgs = [program, settings['TEMPORAL_ADDRESS'] ?? '', 'default', TASK_QUEUE, bundle, services.model.url];

  let running: WorkerProcess[] = [];
  return {
    async start() {
      running = [
        startProcess("Mandate's worker", [MANDATE_WORKER], env),
        startProcess("The user's worker", userArgs, {}),
      ];
      await Promise.all(running.map(({ ready }) => ready));
    },
    async measureMemory() {
      const [mandate = NaN, user = NaN] = await Promise.all(running.map((worker) => worker.measureMemory()));
      return { mandate, user };
    },
    measureProcessorMs: async () => (await running[0]?.measureProcessorMs()) ?? NaN,
    async kill() {
      await Promise.all(running.splice(0).map((worker) => worker.kill()));
    },
  };
}

function startProcess(name: string, args: readonly string[], env: Readonly<Record<string, string>>): WorkerProcess {
  const child = execa(process.execPath, ['--import', REPORT_USAGE, ...args], {
    ipc: true,
    env,
    extendEnv: false,
    all: true,
    buffer: false,
    reject: false,
    killSignal: 'SIGKILL',
  });
  const ready = new Promise<void>((resolve, reject) => {
    const startUp: string[] = [];
    let isReady = false;
    createInterface(child.all).on('line', (line) => {
      if (isReady) return console.error(`${name}: ${line}`);
      startUp.push(line);
      isReady = line.startsWith('Worker ready: running ');
      if (isReady) resolve();
    });
    void child.then(() => reject(new Error(`${name} didn't start:\n${startUp.join('\n')}`)));
  });
  return {
    ready,
    async measureMemory() {
      const { stdout: kib } = await execa('ps', ['-o', 'rss=', '-p', String(child.pid)]);
      return (Number(kib) * 1_024) / 1e6;
    },
    async measureProcessorMs() {
      const [usage] = await Promise.all([child.getOneMessage(), child.sendMessage('usage')]);
      const { user, system } = usage as NodeJS.CpuUsage;
      return (user + system) / 1_000;
    },
    async kill() {
      child.kill('SIGKILL');
      await child;
    },
  };
}
