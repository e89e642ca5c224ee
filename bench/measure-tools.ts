import { execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { CallAnswer, OutcomeAnswer } from '../src/contract/call/call.ts';
import { bareActivities } from './bare-activities.ts';
import { BARE_TASK_QUEUE } from './bare-messages.ts';
import type { BareInput } from './bare-messages.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { figureOfTimes } from './figure.ts';
import type { Figure, Times } from './figure.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import { BODY } from './variant.ts';

const PROGRAM = fileURLToPath(new URL('../bin/mandate.js', import.meta.url));
const RULES = 'allow: [{ tool: post, when: size(input.to) <= 10, budget: { max: 100000, per: 24h } }]';
// Work that follows an answer would delay the next sample.
const BETWEEN_MS = 50;

/**
 * From the request of a tool call that a line with a condition and a budget allows, over HTTP to `mandate serve`, to its
 * recorded outcome. The bare workflow has one activity. Both make the same delivery.
 */
export async function measureTools(
  environment: BenchEnvironment,
  { warmUp, latencySamples }: { readonly warmUp: number; readonly latencySamples: number },
): Promise<Figure[]> {
  const { client, receiver, variants, startWorker } = environment;
  const workers = await Promise.all(variants.map((variant) => startWorker(variant)));
  const server = await startServer(environment);
  const timeBoth = async (): Promise<Times> => {
    const input: BareInput = { id: randomUUID(), url: receiver.url, body: BODY };
    const bare = await time(() =>
      client.workflow.execute('bareAllowed', {
        taskQueue: BARE_TASK_QUEUE,
        workflowId: `bare/${input.id}`,
        args: [input],
      }),
    );
    const mandate = await time(async () => {
      const attempt = randomUUID();
      const call = { session: 'bench', tool: 'post', input: { ...BODY, id: input.id }, attempt };
      const answer = await server.post<CallAnswer>('/api/calls', call);
      if (answer.status !== 'run') throw new Error(`The call was not allowed: ${JSON.stringify(answer)}`);
      await bareActivities.post({ ...input, id: answer.id });
      const outcome = { attempt, outcome: 'happened', result: 'sent' };
      const { status } = await server.post<OutcomeAnswer>(`/api/calls/${answer.id}/outcome`, outcome);
      if (status !== 'recorded') throw new Error(`The outcome of call ${answer.id} was not recorded.`);
    });
    return { bare, mandate };
  };
  try {
    await repeatMeasurement(warmUp, timeBoth);
    const times = await repeatMeasurement(latencySamples, timeBoth);
    return [
      figureOfTimes('allowed tool call, request to recorded outcome, p50', times, 0.5, { atMost: 1.5 }),
      figureOfTimes('allowed tool call, request to recorded outcome, p95', times, 0.95),
    ];
  } finally {
    await Promise.all([server.stop(), ...workers.map((worker) => worker.stop())]);
  }
}

async function time(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  const elapsed = performance.now() - began;
  await sleep(BETWEEN_MS);
  return elapsed;
}

interface Server {
  post<Answer>(path: string, body: object): Promise<Answer>;
  stop(): Promise<void>;
}

async function startServer({ folder, settings }: BenchEnvironment): Promise<Server> {
  const rules = path.join(folder, 'tools.rules.yaml');
  await writeFile(rules, RULES);
  const env = { ...process.env, ...settings, MANDATE_RULES: rules };
  const created = await promisify(execFile)(process.execPath, [PROGRAM, 'keys', 'create', 'poster', '--json'], { env });
  const headers = { Authorization: `Bearer ${(JSON.parse(created.stdout) as { key: string }).key}` };
  const serve = spawn(process.execPath, [PROGRAM, 'serve', '--listen', '127.0.0.1:0', '--json'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(serve, 'exit');
  const [printed] = await Promise.race([once(serve.stdout, 'data'), ended]);
  const { page } = JSON.parse(String(printed)) as { page: string };
  return {
    async post<Answer>(route: string, body: object) {
      const response = await fetch(page + route, { method: 'POST', headers, body: JSON.stringify(body) });
      return (await response.json()) as Answer;
    },
    async stop() {
      serve.kill('SIGTERM');
      await ended;
    },
  };
}
