import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client, Connection, type WorkflowHandle } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker, type WorkerOptions } from '@temporalio/worker';
import { createDataConverter, proveDecision } from '../../../src/client.ts';
import type { OpenRequest } from '../../../src/workflows/messages.ts';
import { until } from '../../support/until.ts';
import { openCli, type Running } from '../support/mandate-cli.ts';
import { PUBLIC_URL } from './server-folder.ts';

/** Only the agent's plan and its answer have this text. */
export const MARKED = 'Marked-Employee';

const START = ['start', '--url', PUBLIC_URL, '--operator', 'ada', '--listen', '127.0.0.1:0', '--json'];
const approvers = [{ id: 'ben' }];
const PIPELINES = {
  leave: {
    name: 'leave',
    workflow: 'planLeave',
    objective: 'Book leave.',
    actions: ['book_leave'],
    approvers: ['ben'],
  },
  release: { name: 'release', stages: [{ kind: 'gate', name: 'ask', approval: { title: 'Release?', approvers } }] },
};
const WITH_WORKERS = {
  kinds: [{ name: 'book_leave', activity: 'bookLeave', taskQueue: 'hr', nothingHappened: ['NoLeaveLeft'] }],
  workflows: [{ name: 'planLeave', taskQueue: 'agents' }],
};

let bundling: Promise<{ code: string }> | undefined;

export type LeaveServer = Awaited<ReturnType<typeof openLeaveServer>>;

/** Runs `mandate start` with the named pipeline `release`, and with `leave` if it has workers of the user's own. */
export async function openLeaveServer({ hasWorkers = true, env = {} } = {}) {
  const cli = await openCli();
  const names = hasWorkers ? (['leave', 'release'] as const) : (['release'] as const);
  for (const name of names) writeFileSync(join(cli.folder, `${name}.json`), JSON.stringify(PIPELINES[name]));
  const pipelines = names.map((name) => ({ name, file: `${name}.json` }));
  if (!('MANDATE_CONFIG' in env))
    writeFileSync(join(cli.folder, 'mandate.yaml'), JSON.stringify({ pipelines, ...(hasWorkers && WITH_WORKERS) }));

  let running: Running;
  const start = async (variables = {}): Promise<Record<'localUrl' | 'temporalAddress' | 'signIn', string>> => {
    running = cli.start(START, variables);
    await running.sees(/^Ready\./m);
    return JSON.parse(await until('its addresses', () => running.output.stdout || undefined));
  };
  const stop = async (): Promise<void> => {
    running.kill('SIGTERM');
    await running.ended();
  };
  const { localUrl, temporalAddress: address, signIn } = await start(env);
  const ada = await redeem(localUrl, signIn);
  const invitation = await cli.json<{ link: string }>(['people', 'invite', 'ben'], { MANDATE_TOKEN: ada });
  const ben = await redeem(localUrl, invitation.link);
  const connection = await Connection.connect({ address });
  const keyless = new Client({ connection });
  const printKeys = async (): Promise<string> =>
    (await cli.run(['payload-keys'], { env: { MANDATE_TOKEN: ada } })).stdout.trim();

  return {
    cli,
    address,
    tokens: { ada, ben },
    keyless,
    start,
    stop,
    printKeys,
    sees: (pattern: RegExp) => running.sees(pattern),
    log: () => running.output.stderr,
    connectWithKey: async () => new Client({ connection, dataConverter: createDataConverter(await printKeys()) }),

    /** Starts a named pipeline without the key. */
    async startRun(pipeline: string): Promise<WorkflowHandle> {
      const workflowId = `${pipeline}-${randomUUID()}`;
      const options = { input: JSON.stringify({ pipeline }), env: { MANDATE_TOKEN: ada } };
      const signed: unknown = JSON.parse((await cli.run(['prove', 'start', workflowId, '-'], options)).stdout);
      return keyless.workflow.start('governedRun', { taskQueue: 'mandate', workflowId, args: [signed] });
    },

    prove: ({ requestId, digest = '' }: OpenRequest) => proveDecision(ben, requestId, { verdict: 'approve', digest }),

    /** Runs one of the user's workers until `work` ends. */
    async withWorker<T>(
      options: WorkerOptions & { dataConverter?: DataConverter },
      work: () => Promise<T>,
    ): Promise<T> {
      const workflowsPath = fileURLToPath(new URL('fixtures/leave-workflows.mjs', import.meta.url));
      bundling ??= bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') });
      const native = await NativeConnection.connect({ address });
      try {
        const workflows = options.activities === undefined && { workflowBundle: await bundling, maxCachedWorkflows: 0 };
        return await (await Worker.create({ connection: native, ...workflows, ...options })).runUntil(work);
      } finally {
        await native.close();
      }
    },

    async remove(): Promise<void> {
      await connection.close();
      await stop();
      await cli.remove();
    },
  };
}

export function waitForRequest(run: WorkflowHandle): Promise<OpenRequest> {
  return until('the request', async () => (await run.query<OpenRequest[]>('openRequests'))[0]);
}

/** Returns the token that a sign-in link gives. */
export async function redeem(localUrl: string, link = ''): Promise<string> {
  const body = new URLSearchParams({ token: link.replace(`${PUBLIC_URL}/sign-in#`, '') });
  const welcome = await fetch(`${localUrl}/sign-in`, { method: 'POST', headers: { origin: PUBLIC_URL }, body });
  return /name="token" value="([^"]*)"/.exec(await welcome.text())?.[1] ?? '';
}
