import type { ServerResponse } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import type { McpServer } from '../../../src/contract/mcp.ts';
import { createOwnRequest, type Packet } from '../../../src/integrations/mcp/message.ts';
import { Upstream } from '../../../src/integrations/mcp/upstream.ts';
import { until } from '../../support/until.ts';
import { listenForTest } from './support/conformant.ts';

const EVENTS = { 'Content-Type': 'text/event-stream' };
const toAnswer = (id: unknown): string => JSON.stringify({ jsonrpc: '2.0', id, result: { content: [] } });

/** Connects to a server whose response to `endless` starts with `begin`, and then never ends. */
async function connect(endless: string, begin: (response: ServerResponse, id: unknown) => unknown) {
  const seen = { methods: [] as string[], isClosed: false };
  const { url } = await listenForTest(async (request, response) => {
    if (request.method !== 'POST') return response.writeHead(405).end();
    const { id, method } = JSON.parse(await readText(request)) as { id?: unknown; method: string };
    seen.methods.push(method);
    if (method !== endless && id === undefined) return response.writeHead(202).end();
    if (method !== endless)
      return response.writeHead(200, { 'Content-Type': 'application/json', 'Mcp-Session-Id': '1' }).end(toAnswer(id));
    begin(response, id);
    const timer = setInterval(() => response.write('\n'), 20);
    return response.on('close', () => {
      clearInterval(timer);
      seen.isClosed = true;
    });
  });
  const server = { name: 'shop', launch: { url, headers: {} } } as McpServer;
  const upstream = new Upstream({ server, folder: '', dataFolder: '', onPacket: () => undefined });
  onTestFinished(() => upstream.close());
  await upstream.ask('initialize', {});
  return { upstream, seen };
}

it.each<[string, (response: ServerResponse) => unknown]>([
  ['events', (response) => response.writeHead(200, EVENTS)],
  ['JSON', (response) => response.writeHead(200, { 'Content-Type': 'application/json' })],
  ['an error page', (response) => response.writeHead(500)],
])('cancels a call that times out, hangs up on its %s, and keeps the session', async (_, begin) => {
  const { upstream, seen } = await connect('tools/call', begin);

  expect(await upstream.ask('tools/call', {}, 1)).toMatchObject({ why: 'has not answered within 1 s' });

  await until('the end of the stream', () => seen.isClosed);
  expect(await upstream.ask('ping', {})).toHaveProperty('rpc');
  expect(seen.methods).toEqual(['initialize', 'tools/call', 'notifications/cancelled', 'ping']);
});

it('hangs up on a stream that continues after its answer', async () => {
  const { upstream, seen } = await connect('tools/call', (response, id) =>
    response.writeHead(200, EVENTS).write(`data: ${toAnswer(id)}\n\n`),
  );

  expect(await upstream.ask('tools/call', {})).toHaveProperty('rpc');

  await until('the end of the stream', () => seen.isClosed);
});

it('hangs up on an endless response to a notification', async () => {
  const { upstream, seen } = await connect('notifications/cancelled', (response) => response.writeHead(202));

  upstream.notify({ rpc: { method: 'notifications/cancelled' }, text: '{"method":"notifications/cancelled"}' });

  expect(await until('the end of the stream', () => seen.isClosed)).toBe(true);
});

it('keeps reading for a late answer that would settle an outcome, and then hangs up', async () => {
  const { upstream, seen } = await connect('tools/call', async (response, id) => {
    response.writeHead(200, EVENTS);
    await sleep(3_000);
    response.write(`data: ${toAnswer(id)}\n\n`);
  });
  const late: Packet[] = [];

  await upstream.request(createOwnRequest('tools/call', {}), { timeoutSeconds: 1, onLate: (each) => late.push(each) });

  await until('the end of the stream', () => seen.isClosed);
  expect(late).toHaveLength(1);
});
