import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { WorkflowHandle } from '@temporalio/client';
import { inject } from 'vitest';
import { connectToTemporal } from '../../src/dev/connect.ts';
import { startPageServer } from '../../src/server/server.ts';
import { openStore } from '../../src/store/open.ts';
import { createCallsOn, type CallWorld } from '../support/call-world.ts';
import { startCutProxy, type CutProxy } from '../support/cut-proxy.ts';
import { OutageProxy } from '../support/outage-proxy.ts';
import { borrowDatabase } from '../support/reused-databases.ts';
import { until } from '../support/until.ts';
import { Shop } from './shop.ts';

export const OUTAGES = ['down', 'hanging', 'behind a 504', 'without Temporal', 'without its database'] as const;

/** A shop whose workers use a second web server, so that tests can still read and approve during its outage. */
export class OutageShop extends Shop {
  proxy!: OutageProxy;
  private temporal!: CutProxy;
  private database!: CutProxy;
  private readonly cleanups: (() => Promise<unknown>)[] = [];

  protected override get url(): string {
    return this.proxy.url;
  }

  protected override async startWorld(): Promise<CallWorld> {
    const borrowed = await borrowDatabase(inject('postgresqlTemplate'));
    const world = await super.startWorld({ DATABASE_URL: borrowed.url });
    this.cleanups.push(borrowed.drop, () => world.stop());

    const url = new URL(borrowed.url);
    this.database = this.own(await startCutProxy(`${url.hostname}:${url.port || '5432'}`));
    url.host = this.database.address;
    const store = this.own(await openStore({ url: url.href }));
    this.temporal = this.own(await startCutProxy(inject('temporalAddress')));
    const { client } = this.own(await connectToTemporal({ address: this.temporal.address }, world.mandate.namespace));

    const calls = createCallsOn({ ...world.mandate, store, client }, join(world.mandate.folder, 'mandate.rules.yaml'));
    const unused = { operators: undefined, log: () => undefined, cancelStandingApproval: async () => undefined };
    const server = this.own(await startPageServer({ ...unused, store, calls, mandate: world.client }, '127.0.0.1', 0));
    this.proxy = this.own(await OutageProxy.start(`http://127.0.0.1:${server.port}`));
    return world;
  }

  protected override async stopWorld(): Promise<void> {
    for (const cleanup of this.cleanups.toReversed()) await cleanup();
  }

  async beginOutage(outage: (typeof OUTAGES)[number]): Promise<void> {
    if (outage === 'down') await this.proxy.close();
    if (outage === 'hanging') this.proxy.pick = () => 'hang';
    if (outage === 'behind a 504') this.proxy.pick = () => '504';
    if (outage === 'without Temporal') this.temporal.cut();
    if (outage === 'without its database') this.database.cut();
    writeFileSync(join(this.application.folder, 'outage'), '');
  }

  async endOutage(): Promise<void> {
    rmSync(join(this.application.folder, 'outage'), { force: true });
    this.temporal.mend();
    this.database.mend();
    // Ends the requests that still hang.
    await this.proxy.close();
    await this.proxy.mend();
  }

  /** Returns once the activity of a new workflow is running. It ends when the next outage begins. */
  async startHeld(input: object, options: object): Promise<WorkflowHandle> {
    const handle = await this.start([['refund', { amount: 5, awaitsOutage: true, ...input }]], options);
    await until('the activity', () => existsSync(join(this.application.folder, handle.workflowId)));
    return handle;
  }

  /** Waits until Mandate has the result of a workflow's action, and returns it. */
  recorded({ workflowId }: WorkflowHandle): Promise<unknown> {
    const { toolCalls } = this.world.mandate.store;
    return until(
      'the outcome',
      async () => (await toolCalls.get(this.read(workflowId)))?.state.draft.receipt?.['result'],
    );
  }

  async reporting({ workflowId }: WorkflowHandle): Promise<void> {
    await until('the report', () =>
      this.proxy.requests.some(({ path }) => path.endsWith(`/${this.read(workflowId)}/outcome`)),
    );
  }

  async restartWorker(): Promise<void> {
    this.worker.kill('SIGTERM');
    await until('the end of the worker', () => this.worker.exitCode !== null);
    this.startWorker();
  }

  private own<Part extends { close(): Promise<unknown> }>(part: Part): Part {
    this.cleanups.push(() => part.close());
    return part;
  }
}
