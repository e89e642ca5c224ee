import { mkdtemp, readFile, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa, type ResultPromise } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type InboxRow, type Mandate as MandateClient } from '../../src/client.ts';
import { castVote } from '../support/cast-vote.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { SHORT_LIVED } from '../support/node-options.ts';
import { until } from '../support/until.ts';
import { built } from '../cli/support/built.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/approval-as-a-service', import.meta.url));

let mandate: Mandate;
let client: MandateClient;
let folder: string;
let worker: ResultPromise;
beforeAll(async () => {
  // Imports the package by name, like any other program.
  await built();
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-refunds-'));
  mandate = await startMandate();
  client = createMandate(mandate.client);
  worker = script('worker.mjs');
  worker.catch(() => undefined);
  let said = '';
  worker.stdout?.on('data', (chunk: Buffer) => (said += chunk.toString()));
  await until('the worker of the example', () => said.includes('ready'));
});
afterAll(async () => {
  worker.kill();
  await worker.catch(() => undefined);
  await mandate.stop();
  await rm(folder, { recursive: true, force: true });
});

function script(name: string, ...args: string[]): ResultPromise {
  const env = {
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    REFUNDS_FILE: path.join(folder, 'refunds.txt'),
  };
  return execa(process.execPath, [...SHORT_LIVED, path.join(EXAMPLE, name), ...args], { env });
}

async function outcomeOf(run: ResultPromise): Promise<unknown> {
  const { stdout } = await run;
  return JSON.parse(String(stdout));
}

const requestAbout = (order: string): Promise<InboxRow> =>
  until(`the request about ${order}`, async () =>
    (await client.inbox()).find(({ title }) => title.startsWith(`Refund ${order}:`)),
  );

const book = (): Promise<string> => readFile(path.join(folder, 'refunds.txt'), 'utf8').catch(() => '');

describe('the workflow of another program', () => {
  it('continues after an approval', async () => {
    const refund = script('refund.mjs', 'order-1', '120');
    const { requestId } = await requestAbout('order-1');

    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect(await outcomeOf(refund)).toMatchObject({ paid: true, status: 'approved', decisions: [{ by: 'ana' }] });
    expect(await book()).toMatch(/^order-1 120$/m);
  });

  it('asks two people about a large amount', async () => {
    const refund = script('refund.mjs', 'order-2', '900');
    const { requestId, needs } = await requestAbout('order-2');

    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });
    await castVote(client, requestId, { by: 'ben', verdict: 'approve' });

    expect(needs).toEqual({ approvals: 2 });
    expect(await outcomeOf(refund)).toMatchObject({ paid: true, decisions: [{ by: 'ana' }, { by: 'ben' }] });
  });

  it('stops after a rejection', async () => {
    const refund = script('refund.mjs', 'order-3', '120');
    const { requestId } = await requestAbout('order-3');

    await castVote(client, requestId, { by: 'ben', verdict: 'reject', reason: 'paid back already' });

    expect(await outcomeOf(refund)).toMatchObject({ paid: false, status: 'rejected' });
    expect(await book()).not.toMatch(/order-3/);
  });

  it('stops after the deadline', async () => {
    expect(await outcomeOf(script('refund.mjs', 'order-4', '120', '1'))).toEqual({
      paid: false,
      status: 'expired',
      decisions: [],
    });
    expect(await book()).not.toMatch(/order-4/);
  });

  it('withdraws its request when it is cancelled', async () => {
    const refund = script('refund.mjs', 'order-5', '120');
    const { requestId } = await requestAbout('order-5');

    await mandate.client.workflow.getHandle('refund/order-5').cancel();

    expect(await outcomeOf(refund)).toMatchObject({ paid: false, status: 'cancelled' });
    expect(await client.request(requestId)).toMatchObject({ status: 'cancelled' });
  });
});

it('a program without a workflow can ask through the client', async () => {
  const asking = script('ask.mjs', 'order-6', '120');
  const { requestId } = await requestAbout('order-6');

  await castVote(client, requestId, { by: 'ben', verdict: 'approve' });

  expect(await outcomeOf(asking)).toMatchObject({ requestId, status: 'approved', decisions: [{ by: 'ben' }] });
});
