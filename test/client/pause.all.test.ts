import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type LedgerEntry, type Mandate as MandateClient, type PauseTarget } from '../../src/client.ts';
import { createApiAccessProof } from '../../src/client/prove-order.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { tokenFor } from '../support/tokens.ts';

let there: Mandate;
let server: PageServer;
let token: string;
let url: string;
beforeAll(async () => {
  there = await startMandate({ roles: ['worker'], env: { MANDATE_TRUST_NAMESPACE: 'no' } });
  const { store, client } = there;
  const options = { store, mandate: createMandate(client), operators: undefined };
  server = await startPageServer(
    { ...options, cancelStandingApproval: () => Promise.resolve(undefined) },
    '127.0.0.1',
    0,
  );
  url = `http://127.0.0.1:${server.port}`;
  token = await tokenFor(store, 'olga');
  for (const approver of ['ana', 'ben']) await tokenFor(store, approver);
});
afterAll(async () => {
  await server.close();
  await there.stop();
});

describe.each<[string, () => MandateClient]>([
  ['Temporal', () => createMandate(there.client, { token })],
  ['the API', () => createMandate({ url, token })],
])('a client over %s', (_way, connect) => {
  it.each<PauseTarget>([
    { scope: 'executors' },
    { scope: 'agent', agent: 'packer' },
    { scope: 'tool' },
    { scope: 'tool', tool: 'webhook', agent: 'packer' },
  ])('pauses, lists and resumes %j', async (target) => {
    const mandate = connect();
    const pause = { by: 'olga', reason: 'a drill' };

    expect(await mandate.pause(target, { reason: 'a drill' })).toMatchObject({ outcome: 'accepted', pause });
    expect(await mandate.pause(target)).toMatchObject({ outcome: 'unchanged', pause });
    expect(await mandate.pauses()).toMatchObject([{ ...target, ...pause }]);
    expect(await mandate.resume(target)).toMatchObject({ outcome: 'accepted', pause });
    expect(await mandate.resume(target)).toMatchObject({ outcome: 'unchanged' });
    expect(await mandate.pauses()).toEqual([]);
  });

  it('pauses and resumes a run', async () => {
    const mandate = connect();
    const { runId: run } = await mandate.start({ ...aRunRequest([aGate()]), requester: 'olga' });
    await mandate.show(run);

    expect(await mandate.pause({ scope: 'run', run })).toMatchObject({ outcome: 'accepted', status: 'paused' });
    expect(await mandate.pauses()).toMatchObject([{ scope: 'run', run, by: 'olga' }]);
    await mandate.resume({ scope: 'run', run });
    await expect.poll(() => mandate.pauses(), { timeout: 30_000 }).toEqual([]);
  });

  it('pauses everything, and resumes it in three steps', async () => {
    const mandate = connect();
    await mandate.pause({ scope: 'everything' });
    const stopped = [];
    for (let step = 0; step < 3; step += 1) {
      stopped.push((await mandate.pauses())[0]?.still);
      await mandate.resume({ scope: 'everything' });
    }

    expect(stopped).toEqual([['decisions', 'effects', 'runs'], ['effects', 'runs'], ['runs']]);
    expect(await mandate.pauses()).toEqual([]);
  });

  it('refuses a misspelt target instead of pausing all tools', async () => {
    const target = { scope: 'tool', kind: 'webhook' } as PauseTarget;

    await expect(connect().pause(target)).rejects.toMatchObject({ type: 'InvalidInput' });
  });

  it('lists the limits of one tool', async () => {
    const mandate = connect();
    const tools = ['webhook', 'social_post'];
    for (const tool of tools) await mandate.pause({ scope: 'tool', tool });
    const limits = await mandate.limits({ tool: 'webhook' });
    for (const tool of tools) await mandate.resume({ scope: 'tool', tool });

    expect(limits.filter(({ tool }) => tool !== null)).toMatchObject([{ tool: 'webhook', by: 'olga' }]);
  });

  it('streams a ledger of several pages', async () => {
    const run = crypto.randomUUID();
    const time = new Date().toISOString();
    const body = { by: 'olga', reason: 'x'.repeat(2_000) };
    const ids = Array.from({ length: 400 }, (_, index) => `${run}/${index}`);
    await there.store.ledger.append(
      ids.map((entryId) => ({ entryId, run, agent: null, type: 'limits.reset', time, body })),
    );
    const entries: LedgerEntry[] = [];

    for await (const entry of connect().ledger({ run })) entries.push(entry);

    expect(entries.map(({ entryId }) => entryId)).toEqual(ids);
  });
});

it('takes the caller of the API for the author of a pause without a proof', async () => {
  const send = async (order: string): Promise<unknown> => {
    const headers = { Authorization: `Bearer ${createApiAccessProof(token)}` };
    const body = JSON.stringify({ order, reason: 'a drill', by: 'ana' });
    return (await fetch(`${url}/api/pauses/orders`, { method: 'POST', headers, body })).json();
  };

  expect(await send('pause')).toMatchObject({ changed: true, pause: { by: 'olga' } });
  expect(await send('resume')).toMatchObject({ changed: true });
});

it('does not keep an order to resume until a worker starts, because it could end a later pause', async () => {
  const mandate = createMandate(there.client, { token });
  await mandate.pause({ scope: 'executors' });
  await there.rest();

  const resumed = mandate.orderPause({ order: 'resume', executors: true, reason: 'go on', orderId: 'late' });

  await expect(resumed).rejects.toMatchObject({ type: 'NoWorker' });
  await expect(there.client.activity.getHandle('order/late').result()).rejects.toMatchObject({
    cause: { name: 'TimeoutFailure' },
  });
});
