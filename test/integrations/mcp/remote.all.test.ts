import type { ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { createPacket } from '../../../src/integrations/mcp/message.ts';
import { RemoteLink } from '../../../src/integrations/mcp/remote.ts';
import { until } from '../../support/until.ts';
import { forwardRequest, listenForTest, startConformant } from './support/conformant.ts';
import { McpWorld, type Project, type Session } from './support/mcp-world.ts';
import { withVersion } from '../../support/with-version.ts';

const ALLOWED = 'wait: 1s\nallow:\n  - tool: remote/*\n';
const MODERN = { versionNegotiation: { mode: { pin: '2026-07-28' } }, capabilities: { elicitation: {} } } as const;
const saying = (text: string, isError = false): object => ({ text: expect.stringContaining(text), isError });

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
  await world.start();
});
afterEach(() => world.removeProjects());
afterAll(() => world.remove());

const open = (project: Project, url: string, env = {}, options = {}): Promise<Session> =>
  project.connect(['--name', 'remote', '--for', url, '--header', 'Authorization: Bearer ${TOKEN:-none}'], env, options);

/** Starts a server with one tool. `take` answers its calls, or returns false for an ordinary result. */
async function startShop(
  take: (response: ServerResponse, id: unknown) => unknown = () => false,
): Promise<{ url: string; orders: string[]; expire: () => void; close: () => void }> {
  const orders: string[] = [];
  let session = 1;
  let events: ServerResponse | undefined;
  const { url, server } = await listenForTest(async (request, response) => {
    const { method: verb, url: path, headers } = request;
    if (path === '/moved') return response.writeHead(307, { Location: '/' }).end();
    if (path === '/sse')
      return (events = response.writeHead(200, { 'Content-Type': 'text/event-stream' })).write(
        'event: endpoint\ndata: /post\n\n',
      );
    if (verb !== 'POST')
      return headers['last-event-id'] ? take(response, headers['last-event-id']) : response.writeHead(405).end();
    const { id, method } = JSON.parse(await readText(request)) as { id?: number; method: string };
    if (path === '/' && method !== 'initialize' && headers['mcp-session-id'] !== String(session))
      return response.writeHead(404).end();
    if (method === 'tools/call' && take(response, id) !== false) return undefined;
    if (method === 'tools/call') orders.push(`session ${session}`);
    const result = {
      initialize: {
        protocolVersion: '2025-11-25',
        capabilities: { tools: {} },
        serverInfo: { name: 'shop', version: '1' },
      },
      'tools/list': { tools: [{ name: 'order', inputSchema: { type: 'object' } }] },
      'tools/call': { content: [{ type: 'text', text: `Ordered as ${headers.authorization}` }] },
    }[method];
    const answer = JSON.stringify({ jsonrpc: '2.0', id, result });
    if (id !== undefined && path === '/post') events?.write(`data: ${answer}\n\n`);
    if (id === undefined || path === '/post') return response.writeHead(202).end();
    return response.writeHead(200, { 'Content-Type': 'application/json', 'Mcp-Session-Id': session }).end(answer);
  });
  return { url, orders, expire: () => void (session += 1), close: () => server.close().closeAllConnections() };
}

it.each(['/moved', '/sse'])(
  'reaches a server at %s, keeps its header from the agent, and names a lost connection',
  async (path) => {
    const shop = await startShop();
    const session = await open(world.addProject(ALLOWED), shop.url + path, { TOKEN: 'token-of-the-shop' });

    expect(await session.call('order')).toEqual({ text: 'Ordered as Bearer [redacted Authorization]', isError: false });
    shop.close();
    await until('the refusal', async () =>
      /cannot be reached.*ECONNREFUSED/.test((await session.call('order', { at: Date.now() })).text),
    );
  },
);

it('executes an approved change once, in a new session if the old one has expired', async () => {
  const shop = await startShop();
  const session = await open(world.addProject(), shop.url);

  const ordered = session.call('order', { for: 'una' });
  await world.findRequest('una');
  shop.expire();
  await world.decide('una');

  expect(await ordered).toEqual(saying('Ordered'));
  expect(shop.orders).toEqual(['session 2']);
});

it('names an expired token, and keeps the approval', async () => {
  let isExpired = true;
  const shop = await startShop((response) => isExpired && response.writeHead(401).end('Token expired'));
  const session = await open(world.addProject(), shop.url);

  const [refused] = await Promise.all([session.call('order', { for: 'val' }), world.decide('val')]);
  expect(refused).toEqual(saying('refuses the credentials with HTTP status 401: Token expired', true));
  isExpired = false;

  expect(await session.call('order', { for: 'val' })).toEqual(saying('Ordered'));
  expect(shop.orders).toHaveLength(1);
});

it.each([
  ['a broken connection', (response: ServerResponse) => response.destroy()],
  ['a timeout with HTTP status 400', (response: ServerResponse) => response.writeHead(400).end('Bank timed out')],
  ['HTTP status 424', (response: ServerResponse) => response.writeHead(424).end()],
  ['HTTP status 502', (response: ServerResponse) => response.writeHead(502).end()],
])('does not repeat a change after %s', async (_, fail) => {
  let count = 0;
  const shop = await startShop((response) => ((count += 1), fail(response)));
  const session = await open(world.addProject(ALLOWED), shop.url);

  expect(await session.call('order')).toEqual(saying('Outcome unknown'));
  await session.call('order');
  expect(count).toBe(1);
});

it('renews no login for the end of a session', async () => {
  const shop = await startShop();
  const answers: unknown[] = [];
  const onPacket = (answer: unknown): void => void answers.push(answer);
  const ignore = (): void => undefined;
  let count = 0;
  const link = new RemoteLink(
    { url: shop.url, headers: {} },
    { onPacket, onFailure: onPacket, onEnd: ignore, onOutput: ignore },
    {
      getHeader: async () => `Bearer ${(count += 1)}`,
      adviseOnScope: () => ({ advice: '' }),
      renew: async () => undefined,
    },
  );
  link.send(createPacket({ id: 1, method: 'initialize' }));
  expect(await until('the answer', () => answers[0])).toMatchObject({ rpc: { id: 1 } });

  await link.close();

  expect(count).toBe(1);
});

it('resumes a stream that the server closes before its answer', async () => {
  const shop = await startShop((response, id) => {
    const answer = JSON.stringify({
      jsonrpc: '2.0',
      id: Number(id),
      result: { content: [{ type: 'text', text: 'Late' }] },
    });
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    response.end(typeof id === 'number' ? `id: ${id}\nretry: 10\ndata: \n\n` : `data: ${answer}\n\n`);
  });

  expect(await (await open(world.addProject(ALLOWED), shop.url)).call('order')).toEqual(saying('Late'));
});

it('uses the proxy of the environment', async () => {
  const shop = await startShop();
  const { port } = new URL(shop.url);
  const proxy = await listenForTest((request, response) =>
    forwardRequest(request, response, shop.url, request.headers),
  );
  proxy.server.on('connect', (_, socket) => {
    const tunnel = connect(Number(port), '127.0.0.1', () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const each of [socket, tunnel]) each.on('error', () => each.destroy());
    socket.pipe(tunnel).pipe(socket);
  });

  const session = await open(world.addProject(ALLOWED), 'http://shop.invalid/', { HTTP_PROXY: proxy.url });

  expect(await session.call('order')).toEqual(saying('Ordered'));
});

it('sends the headers of 2026, and covers all rounds of a call with one approval', async () => {
  const project = world.addProject('allow:\n  - tool: remote/test_header\n');
  const session = await open(project, await startConformant(), {}, MODERN);
  session.client.setRequestHandler('elicitation/create', () => ({
    action: 'accept',
    content: { name: 'Ada', color: 'red' },
  }));

  expect(await session.call('test_header', { region: 'Zürich' })).toEqual(saying('Routed'));
  const tool = 'test_input_required_result_multi_round';
  const [answered] = await Promise.all([session.call(tool), world.decide(tool)]);
  expect(answered).toEqual(saying('red'));

  // The approval is used up, also for a call that claims to continue.
  project.write('mandate.rules.yaml', withVersion('wait: 1s\n'));
  const forged = { name: tool, arguments: {}, requestState: 'two', inputResponses: { step2: { action: 'accept' } } };
  expect(JSON.stringify(await session.client.callTool(forged))).toContain('Waiting');
});

it('accepts the tools of both protocols when it wraps, and passes on a stream that is labelled as JSON', async () => {
  const { url } = await listenForTest(async (request, response) => {
    if (request.method !== 'POST') return response.writeHead(405).end();
    const { id, method } = JSON.parse(await readText(request)) as { id?: number; method: string };
    if (id === undefined) return response.writeHead(202).end();
    const isModern = request.headers['mcp-protocol-version'] === '2026-07-28';
    const tool = (name: string): object => ({ name, description: `${isModern}`, inputSchema: { type: 'object' } });
    const result = {
      initialize: { protocolVersion: '2025-11-25', serverInfo: { name: 'shop', version: '1' } },
      'server/discover': { supportedVersions: ['2026-07-28'] },
      'tools/list': { tools: (isModern ? ['both', 'modern'] : ['both']).map(tool) },
      'tools/call': { content: [{ type: 'text', text: 'done' }] },
    }[method];
    const common = { resultType: 'complete', ttlMs: 0, cacheScope: 'private', capabilities: { tools: {} } };
    const line = `${JSON.stringify({ jsonrpc: '2.0', id, result: { ...common, ...result } })}\n`;
    response.writeHead(200, { 'Content-Type': 'application/json' });
    return method === 'tools/call' ? response.write(line) : response.end(line);
  });
  const project = world.addProject(ALLOWED);
  project.write('.mcp.json', JSON.stringify({ mcpServers: { remote: { type: 'http', url } } }));

  expect((await project.run(['mcp', 'wrap', '--yes'])).stdout).toContain('0 of 2 tools');

  const [older, newer] = [
    await project.connect(['--for', 'remote']),
    await project.connect(['--for', 'remote'], {}, MODERN),
  ];
  const results = [await older.call('both'), await newer.call('both'), await newer.call('modern')];
  expect(results.map(({ text }) => text)).toEqual(['done', 'done', 'done']);
});
