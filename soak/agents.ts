import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { CallError, govern, NothingHappened, type ToolContext } from '../packages/tools/index.ts';
import { issueKeyPatiently } from './agent-key.ts';
import type { Environment } from './environment.ts';
import { planBatch, type Job } from './jobs.ts';
import type { JobEnd } from './payment-consistency.ts';
import type { Random } from './random.ts';
import { createTally } from './tally.ts';

/** The agents that pay through `govern`, in this process. */
export interface Agents {
  readonly jobs: ReadonlyMap<string, Job>;
  /** The last answer to each job. */
  readonly ends: ReadonlyMap<string, JobEnd>;
  /** How often calls got each status. */
  readonly answers: ReadonlyMap<string, number>;
  /** Adds an agent with a key and a budget of its own. */
  add(agent: string): Promise<void>;
  /** Tries each job until it is done, rejected or denied, also if it was before. */
  work(jobs: readonly Job[]): Promise<void>;
  /** Returns whether the tool is running for a job, or for any. */
  isPaying(jobId?: string): boolean;
}

interface Tries {
  readonly tries: number;
  readonly failures: number;
}

const FINAL: ReadonlySet<string> = new Set(['done', 'rejected', 'denied']);
// Since any job has ended, so that a slow machine is no fault.
const GIVE_UP_MS = 300_000;
const MAX_SECONDS = 60;
const MAX_BACKOFF_MS = 5_000;
const BATCHES_PER_AGENT = 4;
const OPEN_JOBS = 16;

export function createAgents(environment: Environment, random: Random): Agents {
  const { bank, serverUrls } = environment;
  const keys = new Map<string, string>();
  const jobs = new Map<string, Job>();
  const ends = new Map<string, JobEnd>();
  const answers = createTally();
  const tried = new Set<string>();
  const paying = new Set<{ readonly jobId: string }>();
  let progressAtMs = 0;

  const pay = async (job: Job, { actionId }: ToolContext): Promise<string> => {
    const path = tried.has(job.id) ? '/ok' : job.firstPath;
    tried.add(job.id);
    const payment = { jobId: job.id };
    paying.add(payment);
    try {
      // The receiver does not look for duplicates.
      const status = await bank.send(path, `${job.id}/${actionId}`);
      if (status === 422) throw new NothingHappened('The bank has refused the payment.');
      if (status !== 200) throw new Error(`The bank has answered with ${status}.`);
      return 'paid';
    } finally {
      paying.delete(payment);
    }
  };

  const call = async (job: Job, { tries, failures }: Tries): Promise<JobEnd> => {
    const governed = govern((_: { job: string; amount: number }, context) => pay(job, context), {
      name: 'pay',
      session: job.hasKey ? randomUUID() : job.id,
      key: job.hasKey ? (input) => input.job : undefined,
      url: random.pick(serverUrls),
      agentKey: keys.get(job.agent),
      waitSeconds: random.int(1, 8),
      // Both grow, because on a slow machine impatient retries alone keep the servers from answering in time.
      retrySeconds: Math.min(random.int(2, 6) * tries ** 2, MAX_SECONDS),
      timeoutSeconds: Math.min(10 * (1 + failures), MAX_SECONDS),
    });
    try {
      await governed({ job: job.id, amount: job.amount }, { callId: randomUUID() });
      return { status: 'done', message: '' };
    } catch (error) {
      if (error instanceof CallError) return { status: error.status, message: error.message };
      throw error;
    }
  };

  const finish = async (job: Job): Promise<void> => {
    jobs.set(job.id, job);
    progressAtMs = Date.now();
    for (let [tries, failures] = [1, 0]; Date.now() < progressAtMs + GIVE_UP_MS; tries += 1) {
      await sleep(random.int(0, Math.min(tries * 1_000, MAX_BACKOFF_MS)));
      const end = await call(job, { tries, failures });
      answers.count(end.status);
      ends.set(job.id, end);
      if (end.status === 'failed') failures += 1;
      if (!FINAL.has(end.status)) continue;
      progressAtMs = Date.now();
      return;
    }
  };

  return {
    jobs,
    ends,
    answers: answers.counts,
    async add(agent) {
      keys.set(agent, await issueKeyPatiently(environment.store, agent));
    },
    async work(batch) {
      await Promise.all(batch.flatMap((job) => Array.from({ length: job.copies }, () => finish(job))));
    },
    isPaying: (id) => [...paying].some(({ jobId }) => jobId === (id ?? jobId)),
  };
}

/** Starts ever new jobs, for one agent after the other. Returns when the last job has ended. */
export async function keepBusy(agents: Agents, random: Random, leaving: AbortSignal): Promise<void> {
  const open = new Set<Promise<unknown>>();
  for (let batch = 0; !leaving.aborted; batch += 1) {
    const agent = `payer-${Math.floor(batch / BATCHES_PER_AGENT) + 1}`;
    if (batch % BATCHES_PER_AGENT === 0) await agents.add(agent);
    for (const job of planBatch(random, agent, true)) {
      const working: Promise<unknown> = agents.work([job]).finally(() => open.delete(working));
      open.add(working);
      await sleep(random.int(50, 400));
      if (open.size >= OPEN_JOBS) await Promise.race(open);
    }
  }
  await Promise.all(open);
}
