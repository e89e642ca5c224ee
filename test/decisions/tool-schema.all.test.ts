import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { McpCalls } from '../support/mcp-calls.ts';
import { until } from '../support/until.ts';
import { startOffice, type Office } from './office.ts';
import { WAYS } from './ways.ts';

const RULES = 'ask: [{ tool: bank/pay, approvers: [tom], editable: [amount] }]';
const inputSchema = { type: 'object', properties: { to: {}, amount: { type: 'integer', minimum: 1 } } };

let office: Office;
beforeAll(async () => void (office = await startOffice()));
afterAll(() => office.stop());

it.each(['web', 'terminal', 'signal'] as const)(
  "only accepts an edit of a relayed call that meets the tool's schema: %s",
  async (way) => {
    const [mcp, input] = [new McpCalls(office.world, RULES), { to: randomUUID(), amount: 90 }];
    await mcp.ask('pay', input, { inputSchema });
    const { requestId } = await until('the request', async () =>
      (await office.world.client.inbox()).find(({ title }) => title.includes(input.to)),
    );
    const view = await WAYS[way](office, 'tom', await office.world.client.request(requestId));

    expect(await view.decide({ edits: { amount: 0 } })).toBe('Invalid');
    expect(await view.decide({ edits: { amount: 9 } })).toBe('accepted');
    expect(await mcp.ask('pay', input, { inputSchema })).toMatchObject({ do: 'run', edits: { amount: 9 } });
  },
);
