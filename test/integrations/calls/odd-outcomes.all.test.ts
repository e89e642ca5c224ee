import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { govern } from '../../../packages/tools/index.ts';
import { JsonObject, type Json } from '../../../src/contract/json.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';

const ODD = 'a\0b\ud83dc';
const nest = (levels: number): Json => JSON.parse('['.repeat(levels) + ']'.repeat(levels)) as Json;

describeOnSharedDatabases('the report of a call', (useDatabase) => {
  let world: CallWorld;
  beforeAll(async () => {
    world = await CallWorld.start({ env: await useDatabase(), rules: 'allow: [{ tool: pay }]' });
  });
  afterAll(() => world.stop());

  async function claim() {
    const call = { session: randomUUID(), tool: 'pay', input: {}, attempt: randomUUID() };
    const { id = '' } = await world.call(call);
    return { id, attempt: call.attempt };
  }

  it.each<[string, Json, JsonObject]>([
    ['NUL and half an emoji', { [ODD]: ODD }, { result: { 'a\0b\ufffdc': 'a\0b\ufffdc' } }],
    ['100 levels', nest(100), { result: nest(100) }],
    ['101 levels', nest(101), {}],
    ['20,000 levels', nest(20_000), {}],
  ])('records a success whose result has %s', async (_, result, expected) => {
    const { id, attempt } = await claim();

    await world.calls.report('support', id, { attempt, outcome: 'happened', result });

    const { status, receipt } = await world.client.draft(id);
    expect(status).toBe('completed');
    expect(JsonObject.parse(receipt)).toEqual(expected);
  });

  it.each([
    ['failed', 'completed_with_error'],
    ['unknown', 'needs_reconciliation'],
  ] as const)('records the outcome %s with NUL and half an emoji in its error', async (outcome, status) => {
    const { id, attempt } = await claim();

    await world.calls.report('support', id, { attempt, outcome, error: ODD });

    expect((await world.mandate.store.requests.get(id))?.state.draft?.status).toBe(status);
  });

  it.each([
    ['NUL and half an emoji', ODD],
    ['200 levels', nest(200)],
    ['20,000 levels', nest(20_000)],
  ])('arrives from govern if the result has %s', async (_, result) => {
    const session = randomUUID();
    const tool = { inputSchema: {}, execute: async (_input: object, _options: object) => result };
    const { pay } = govern({ pay: tool }, { url: world.url, agentKey: world.key, session });

    await pay.execute({}, { toolCallId: randomUUID(), messages: [] });

    expect(await world.call({ session, tool: 'pay', input: {} })).toMatchObject({ status: 'done' });
  });

  it("accepts NUL in a poller's error", async () => {
    await expect(world.mandate.store.laterCalls.release('call', 'poller', 'a\0b')).resolves.toBeUndefined();
  });
});
