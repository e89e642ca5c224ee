import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Json, JsonObject } from '../../src/contract/json.ts';
import { openEntrances, sendToAll, type EntranceName, type Entrances } from './support/entrances.ts';
import type { Sent } from './support/read-sent.ts';
import { startShopWorld, type ShopWorld } from './support/world.ts';

// A module kind, an activity kind, an MCP step, govern in both languages and the relay must all agree.

interface ResultRow {
  readonly result: Json;
  readonly outcome: Sent['outcome'];
  readonly input?: JsonObject;
  /** The entrances that record another outcome. Write the reason beside each. */
  readonly except?: Partial<Record<EntranceName, Sent['outcome']>>;
}

const text = (said: string) => [{ type: 'text', text: said }];

const RESULTS: readonly ResultRow[] = [
  { outcome: 'done', result: 'Refunded 20.00 EUR' },
  { outcome: 'done', result: true },
  { outcome: 'done', result: { id: 're_7', status: 'succeeded' } },
  { outcome: 'done', result: 'Sent 3, 0 failed' },
  { outcome: 'done', result: { id: 're_7', error: 'The receipt was not sent.' } },
  { outcome: 'done', result: 'Refunded, because delivery failed', input: { reason: 'Delivery failed' } },
  { outcome: 'done', result: [{ id: 'job_7', status: 'failed' }] },

  { outcome: 'unknown', result: 'Error: the bank is unreachable' },
  { outcome: 'unknown', result: 'Order not found' },
  { outcome: 'unknown', result: false },
  { outcome: 'unknown', result: { success: false } },
  { outcome: 'unknown', result: { status: 'error' } },
  { outcome: 'unknown', result: { error: 'The bank is busy.' } },
  { outcome: 'unknown', result: { data: null, error: { message: 'The card has expired.' } } },
  { outcome: 'unknown', result: { id: 're_7', status: 'failed' } },
  { outcome: 'unknown', result: '{"ok":false}' },
  { outcome: 'unknown', result: { content: text('The card was declined'), isError: false } },
  { outcome: 'unknown', result: { content: text('The card has expired.'), isError: true } },
];

let world: ShopWorld;
let entrances: Entrances;
beforeAll(async () => {
  world = await startShopWorld({ refund: { reason: { type: 'string' } } });
  entrances = await openEntrances(world);
});
afterAll(() => world.stop());

describe('every entrance', () => {
  it.each(RESULTS)('records $outcome for the result $result', async ({ result, outcome, input = {}, except }) => {
    const sent = await sendToAll(entrances, { tool: 'refund', input, result });

    const outcomes = Object.fromEntries(Object.entries(sent).map(([name, each]) => [name, each.outcome]));
    const agreed = Object.fromEntries(Object.keys(entrances).map((name) => [name, outcome]));
    expect(outcomes).toEqual({ ...agreed, ...except });
  });
});
