import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { getRequestListener } from '@hono/node-server';
import { createMcpHandler, fromJsonSchema, McpServer } from '@modelcontextprotocol/server';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { until } from '../../../support/until.ts';
import { startChatModel, type Call } from '../../../workflows/built-in-agent/chat-model.ts';
import { ANA, World } from '../../../workflows/workflow-agent/world.ts';

const TOOLS = ['email', 'mark'];
const CALLS_PER_REPLY = 50;
const inputSchema = { type: 'object', properties: { customer: { type: 'string' } }, required: ['customer'] };

/** A server of the official SDK that emails customers and marks them as reminded, and a model that plans both. */
export async function startShop() {
  /** Such as `email Ash`. */
  const calls: string[] = [];
  /** What a call does before it answers. The SDK turns an exception into an error result. */
  const hooks = new Map<string, () => unknown>();
  const handler = createMcpHandler(() => {
    const server = new McpServer({ name: 'shop', version: '1' });
    for (const name of TOOLS)
      server.registerTool(
        name,
        { inputSchema: fromJsonSchema<{ customer: string }>(inputSchema) },
        async ({ customer }) => {
          calls.push(`${name} ${customer}`);
          await hooks.get(`${name} ${customer}`)?.();
          return { content: [{ type: 'text', text: 'Done' }] };
        },
      );
    return server;
  });
  const listener = getRequestListener((request) => handler.fetch(request), { overrideGlobalObjects: false });
  const http = createServer((request, response) => void listener(request, response)).listen(0, '127.0.0.1');
  await once(http, 'listening');
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  const model = await startChatModel();
  const world = new World();

  return {
    world,
    calls,
    hooks,
    /** `servers` have the same tools as the shop. */
    open(
      options: Parameters<World['open']>[0],
      servers: Record<string, object> = {},
      files: Record<string, string> = {},
    ) {
      const mcp = { shop: { url, stateless: true, actions: TOOLS }, ...servers };
      const pins = Object.keys(mcp).flatMap((server) => TOOLS.map((tool) => [`${server}/${tool}`, { inputSchema }]));
      const asked = Object.keys(mcp).map((server) => `{ tool: "${server}/*" }`);
      return world.open({
        ...options,
        config: { model: model.settings, mcp },
        files: {
          [PINS_FILE]: JSON.stringify(Object.fromEntries(pins)),
          'mandate.rules.yaml': `{ version: 2, approvers: [ana], ask: [${asked.join()}] }`,
          ...files,
        },
      });
    },

    /** Starts a run that reminds these customers, and waits for its plan's request. */
    async plan(customers: readonly string[], server = 'shop', seconds?: number) {
      const steps = customers.flatMap((customer) =>
        TOOLS.map((tool): Call => [`${server}__${tool}`, { customer, plan_item: customer }]),
      );
      const replies = Array.from({ length: Math.ceil(steps.length / CALLS_PER_REPLY) }, (_, index) =>
        steps.slice(index * CALLS_PER_REPLY, (index + 1) * CALLS_PER_REPLY),
      );
      const job = model.addJob([...replies, 'They are overdue.', [['finish', { text: 'That is all.' }]]]);
      const run = await world.start({
        agent: { workflow: 'built-in', objective: `Do ${job.name}: remind ${customers.join(', ')}.` },
        stage: {
          plan: { agent: true, exact: true, replan: true, item: 'customer', approval: ANA },
          actions: TOOLS.map((tool) => ({ kind: `${server}/${tool}`, approval: 'rules' })),
        },
      });
      await until('the plan', async () => (await world.client.inbox({ run: run.id })).length > 0, seconds);
      return { run, job };
    },

    /** Returns the IDs of a run's unknown outcomes, by their item. */
    async mapUnknown(run: string) {
      const all = (await world.client.unknowns()).filter((each) => each.run === run);
      return Object.fromEntries(all.map(({ setAside, draftId }) => [setAside?.item ?? '', draftId]));
    },

    async close() {
      await world.close();
      model.close();
      http.close().closeAllConnections();
    },
  };
}

export function bounce(): never {
  throw new Error('550 Mailbox <full>');
}
