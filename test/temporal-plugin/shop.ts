import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, type WorkflowHandle } from '@temporalio/client';
import { afterAll, beforeAll, inject } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';
import type { Application } from './application.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: [refund, tool, watched, dynamic], when: input.amount > 1000, because: it is too much }
allow:
  - { tool: [refund, keyed, tool, transfer, dynamic], when: input.amount < 100 }
  - { tool: [rehearse, toggle, remarked] }
  - { tool: informed, when: context.workflow == "calls" }
ask:
  - { tool: [refund, keyed, tool, transfer, dynamic], editable: [amount] }
`;

/** The id of a workflow, or of an activity without one. */
interface Caller {
  readonly workflowId: string;
}

/** An application with workers in a namespace of its own, and the Mandate that governs it. */
export class Shop {
  readonly taskQueue = randomUUID();
  world!: CallWorld;
  client!: Client;
  application!: Application;
  worker!: ChildProcess;
  /** What the workers have printed. */
  output = '';
  private readonly file: string;
  private readonly settings: object;

  /** Runs a file of the application during the tests of the enclosing block. */
  constructor(create: () => Promise<Application>, file = 'worker', settings = {}) {
    [this.file, this.settings] = [file, settings];
    beforeAll(async () => {
      [this.world, this.application] = await Promise.all([this.startWorld(), create()]);
      this.client = new Client({ connection: this.world.mandate.client.connection, namespace: 'default' });
      writeFileSync(join(this.application.folder, 'bank'), '');
      this.startWorker();
    });
    afterAll(async () => {
      this.worker.kill('SIGKILL');
      await this.stopWorld();
      rmSync(this.application.folder, { recursive: true, force: true });
    });
  }

  /** Where the workers reach Mandate. */
  protected get url(): string {
    return this.world.url;
  }

  protected startWorld(env: Record<string, string> = {}): Promise<CallWorld> {
    return CallWorld.start({ rules: RULES, env });
  }

  protected stopWorld(): Promise<void> {
    return this.world.stop();
  }

  startWorker(): void {
    const { folder, program, extension } = this.application;
    const settings = { address: inject('temporalAddress'), namespace: 'default', taskQueue: this.taskQueue };
    const env = { ...process.env, MANDATE_URL: this.url, MANDATE_AGENT_KEY: this.world.key };
    const args = [`${this.file}.${extension}`, JSON.stringify({ ...settings, ...this.settings })];
    this.worker = spawn(program, args, { cwd: folder, env, stdio: ['ignore', 'inherit', 'pipe'] });
    this.worker.stderr?.on('data', (part) => {
      this.output += String(part);
      process.stderr.write(String(part));
    });
  }

  /** Starts a workflow. `worker` is the suffix of its task queue. */
  startWorkflow(name: string, args: unknown[] = [], worker = '', client = this.client): Promise<WorkflowHandle> {
    return client.workflow.start(name, { taskQueue: this.taskQueue + worker, workflowId: randomUUID(), args });
  }

  /** Starts a workflow that calls activities. Each step is a name and arguments. */
  start(steps: unknown[][], options = {}, worker = ''): Promise<WorkflowHandle> {
    return this.startWorkflow('calls', [steps, options], worker);
  }

  read(file: string): string {
    return readFileSync(join(this.application.folder, file), 'utf8');
  }

  paidBy({ workflowId }: Caller): string[] {
    const lines = this.read('bank').split('\n');
    return lines.filter((line) => line.startsWith(workflowId)).map((line) => line.slice(workflowId.length + 1));
  }

  /** Returns the result of a workflow, and its payments. */
  async finish(handle: WorkflowHandle): Promise<[unknown, string[]]> {
    return [await handle.result(), this.paidBy(handle)];
  }

  askedBy({ workflowId }: Caller): Promise<string> {
    const run = `session/support/${workflowId}`;
    return until('the request', async () => (await this.world.client.inbox({ run }))[0]?.requestId);
  }

  async approve(caller: Caller, edits?: { amount: number }): Promise<void> {
    const id = await this.askedBy(caller);
    await castVote(this.world.client, id, { by: 'ana', verdict: 'approve', ...(edits && { edits }) });
  }

  async withdrawn(requestId: string): Promise<void> {
    await until('the withdrawal', async () => (await this.world.client.request(requestId)).status === 'cancelled');
  }

  /** Reports that the caller's last action with a fault has happened, as soon as its outcome is unknown. */
  async settle({ workflowId }: Caller, result: number): Promise<void> {
    const report = () => this.world.report(this.read(workflowId), { outcome: 'happened', result });
    await until('the unknown outcome', async () => (await report()).status === 'recorded');
  }

  /** Waits until Temporal has scheduled this attempt of the workflow's activity. */
  async retried(handle: WorkflowHandle, attempt: number): Promise<void> {
    await until(
      'the retry',
      async () => ((await handle.describe()).raw.pendingActivities?.[0]?.attempt ?? 0) >= attempt,
    );
  }

  /** Returns the length of the history when the workflow has asked Mandate so often. */
  polled(handle: WorkflowHandle, times: number): Promise<number> {
    return until('the wait', async () => {
      const { raw, historyLength } = await handle.describe();
      const [pending] = raw.pendingActivities ?? [];
      return pending?.activityType?.name === 'refund.mandateWait' && (pending.attempt ?? 0) >= times && historyLength;
    });
  }

  /** Continues the workflow `leaves` with a run whose first task lasts until after the plugin has looked at it. */
  async continueSlowly(handle: WorkflowHandle, options = {}): Promise<void> {
    const { runId } = await handle.describe();
    await handle.signal('leave', 'continue', { ...options, isSlow: true });
    await until('the next run', async () => (await handle.describe()).runId !== runId);
  }

  /** Replays a history with the plugin, in the application's worker. */
  async replay({ workflowId }: Caller): Promise<unknown> {
    return (await this.start([['replay', workflowId]], { attempts: 1 })).result();
  }
}
