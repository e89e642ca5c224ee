import { setTimeout as sleep } from 'node:timers/promises';
import type { WorkflowClient } from '@temporalio/client';
import { createMandate, type Mandate, type RunRequest } from '../../src/client.ts';
import type { Store } from '../../src/store/open.ts';
import { forEachAtOnce, newIds } from '../actions.ts';
import type { BenchEnvironment } from '../bench-environment.ts';
import type { Variant } from '../variant.ts';
import { describeOpenWorkflows, explainStuckRuns } from './pending-work.ts';
import { STEPS, type Services } from './services.ts';

const POLL_MS = 100;
// Long enough for a model call to time out and be retried.
const STUCK_AFTER_MS = 90_000;

const REQUEST: RunRequest = {
  requester: 'gus',
  pipeline: {
    name: 'incident',
    stages: [
      {
        kind: 'agent',
        name: 'work',
        agent: { id: 'oncall', workflow: 'oncall', objective: 'Checkout is slow.' },
        actions: [{ kind: 'webhook', approval: { approvers: [{ id: 'ana' }] } }],
      },
    ],
  },
};

/** Starts and approves runs. It watches them in the database, so that it adds no work for the workers. */
export class Runs {
  private readonly mandate: Mandate;
  private readonly workflows: WorkflowClient;
  private readonly variant: Variant;
  private readonly store: Store;
  private readonly services: Services;
  private readonly runsByRequest = new Map<string, string | undefined>();

  constructor({ client, variants }: BenchEnvironment, store: Store, services: Services) {
    this.mandate = createMandate(client);
    this.workflows = client.workflow;
    this.variant = variants[1];
    this.store = store;
    this.services = services;
  }

  /** Starts runs, and returns their IDs once each of them waits for its first approval. */
  async hold(count: number): Promise<string[]> {
    const runs: string[] = [];
    await forEachAtOnce(newIds(count), async () => runs.push((await this.mandate.start(REQUEST)).runId));
    await this.waitForAll('ask for approval', async () => {
      const waiting = new Set((await this.findOpenRequests(runs)).values());
      return runs.filter((run) => !waiting.has(run));
    });
    return runs;
  }

  /** Approves every request of these runs, and returns the milliseconds until the last run has ended. */
  async finish(runs: readonly string[]): Promise<number> {
    this.services.requireEffects(runs, []);
    const approved = new Set<string>();
    const began = performance.now();
    await this.waitForAll('end', async () => {
      const unapproved = [...(await this.findOpenRequests(runs)).keys()].filter((id) => !approved.has(id));
      await forEachAtOnce(unapproved, (id) => this.variant.approve(id));
      for (const id of unapproved) approved.add(id);
      return (await this.listOpen('runs')).filter((run) => runs.includes(run));
    });
    const elapsedMs = performance.now() - began;

    await this.waitForAll('close their workflows', async () => {
      const open: string[] = [];
      for (const run of runs) if ((await describeOpenWorkflows(this.workflows, [run])).length > 0) open.push(run);
      return open;
    });
    await forEachAtOnce(runs, async (run) => {
      const { status, stages } = await this.mandate.result(run);
      if (status !== 'completed') throw new Error(`Run ${run} ended as ${status}: ${JSON.stringify(stages)}`);
    });
    this.services.requireEffects(runs, STEPS);
    return elapsedMs;
  }

  /** Returns the run of each open request, by the request's ID. */
  private async findOpenRequests(runs: readonly string[]): Promise<Map<string, string>> {
    const open = new Map<string, string>();
    for (const id of await this.listOpen('requests')) {
      const run = this.runsByRequest.get(id) ?? (await this.store.requests.get(id))?.state.draft?.request.run;
      this.runsByRequest.set(id, run);
      if (run !== undefined && runs.includes(run)) open.set(id, run);
    }
    return open;
  }

  private async listOpen(table: 'runs' | 'requests'): Promise<string[]> {
    const rows = await this.store[table].listOpen({ afterId: '', createdBefore: new Date().toISOString(), limit: 1e6 });
    return rows.map(({ id }) => id);
  }

  private async waitForAll(goal: string, listRemaining: () => Promise<string[]>): Promise<void> {
    let last = { progress: '', at: 0 };
    for (let remaining = await listRemaining(); remaining.length > 0; remaining = await listRemaining()) {
      // Retries aren't progress, because they could go on forever.
      const firstAttempts = this.services.requests - this.services.retriedModelCalls;
      const progress = [remaining.length, this.runsByRequest.size, firstAttempts].join();
      if (progress !== last.progress) last = { progress, at: performance.now() };
      if (performance.now() - last.at > STUCK_AFTER_MS) {
        const problem = `No progress for ${STUCK_AFTER_MS / 1_000} s while waiting for these runs to ${goal}:`;
        throw new Error(`${problem}\n${await explainStuckRuns(this.workflows, remaining)}`);
      }
      await sleep(POLL_MS);
    }
  }
}
