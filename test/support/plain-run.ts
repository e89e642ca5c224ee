import { randomUUID } from 'node:crypto';
import type { Client, WorkflowHandle } from '@temporalio/client';
import type { RunReport, RunRequest } from '../../src/contract/run/run.ts';
import type { OpenRequest } from '../../src/workflows/messages.ts';
import { until, within } from './until.ts';

/** A run as a program sees it that has only Temporal's client. */
export class PlainRun {
  readonly handle: WorkflowHandle;

  constructor(handle: WorkflowHandle) {
    this.handle = handle;
  }

  /** With `early`, that signal reaches the server together with the start. */
  static async start(
    { workflow }: Client,
    input: RunRequest,
    early?: [name: string, payload: unknown],
  ): Promise<PlainRun> {
    const options = { taskQueue: 'mandate', workflowId: `order-${randomUUID()}`, args: [input] };
    if (early === undefined) return new PlainRun(await workflow.start('governedRun', options));
    const [signal, payload] = early;
    return new PlainRun(await workflow.signalWithStart('governedRun', { ...options, signal, signalArgs: [payload] }));
  }

  get id(): string {
    return this.handle.workflowId;
  }

  signal(name: string, ...payload: unknown[]): Promise<void> {
    return this.handle.signal(name, ...payload);
  }

  listOpen(): Promise<OpenRequest[]> {
    return this.handle.query('openRequests');
  }

  waitForRequest(stage = 'ask'): Promise<Required<OpenRequest>> {
    const find = async () => (await this.listOpen()).find((each) => each.stage === stage);
    return until(`the request of ${stage}`, find) as Promise<Required<OpenRequest>>;
  }

  /** Returns the current details once they contain the text. */
  waitForDetails(text: string | RegExp): Promise<string> {
    return until(`the details to show ${text}`, async () => {
      const { currentDetails } = await this.handle.query<{ currentDetails: string }>('__temporal_workflow_metadata');
      return (typeof text === 'string' ? currentDetails.includes(text) : text.test(currentDetails)) && currentDetails;
    });
  }

  result(): Promise<RunReport> {
    return within('the end of the run', this.handle.result() as Promise<RunReport>);
  }
}
