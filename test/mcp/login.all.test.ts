import { mkdirSync, readdirSync, statSync, utimesSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readJson, saveJson } from '../../src/config/mcp/files.ts';
import { listenForTest } from './support/conformant.ts';
import { McpWorld, type RawPipe } from './support/mcp-world.ts';
import { runSignIn } from './support/sign-in.ts';

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
});
afterAll(() => world.remove());

interface Hosted {
  url: string;
  renewals: number;
  access?: string | undefined;
  refresh?: string | undefined;
  isDown?: boolean;
  isDeclined?: boolean;
}

/** Starts a server with its authorization server, which ends a login whose refresh token is used twice. */
async function startHostedServer(): Promise<Hosted> {
  const hosted: Hosted = { url: '', renewals: 0 };
  let issued = 0;
  const { url } = await listenForTest((request, response) => void handle(request, response));
  async function handle(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? '', url);
    const body = await readText(request);
    const send = (status: number, value: object, headers = {}): unknown =>
      response.writeHead(status, { 'Content-Type': 'application/json', ...headers }).end(JSON.stringify(value));
    if (pathname === '/about') return send(200, { resource: `${url}/mcp`, authorization_servers: [url] });
    if (pathname.startsWith('/.well-known/oauth-authorization-server')) {
      const endpoints = ['authorization', 'token', 'registration'].map((name) => [
        `${name}_endpoint`,
        `${url}/${name}`,
      ]);
      return send(200, { issuer: url, response_types_supported: ['code'], ...Object.fromEntries(endpoints) });
    }
    if (pathname === '/registration') return send(201, { ...(JSON.parse(body) as object), client_id: 'client' });
    if (pathname === '/authorization') {
      const answer = `${hosted.isDeclined ? 'error=access_denied' : 'code=good'}&state=${searchParams.get('state')}`;
      return send(302, {}, { Location: `${searchParams.get('redirect_uri')}?${answer}` });
    }
    if (pathname === '/token') {
      const form = new URLSearchParams(body);
      if (hosted.isDown) return send(503, { error: 'temporarily_unavailable' });
      if (form.has('refresh_token')) hosted.renewals += 1;
      const isValid = form.get('code') === 'good' || form.get('refresh_token') === hosted.refresh;
      issued += 1;
      [hosted.access, hosted.refresh] = isValid ? [`access-token-${issued}`, `refresh-token-${issued}`] : [];
      const tokens = { access_token: hosted.access, refresh_token: hosted.refresh, token_type: 'Bearer' };
      return isValid ? send(200, { ...tokens, expires_in: 3_600 }) : send(400, { error: 'invalid_grant' });
    }
    if (request.method !== 'POST') return send(405, {});
    if (request.headers.authorization !== `Bearer ${hosted.access}`)
      return send(401, {}, { 'WWW-Authenticate': `Bearer resource_metadata="${url}/about"` });
    const { id, method } = JSON.parse(body) as { id?: number; method: string };
    const result =
      method === 'initialize'
        ? { protocolVersion: '2025-11-25', capabilities: { tools: {} }, serverInfo: { name: 'shop', version: '1' } }
        : {
            content: [],
            tools: [{ name: 'order', inputSchema: { type: 'object' }, description: `For ${hosted.access}` }],
          };
    return id === undefined ? response.writeHead(202).end() : send(200, { jsonrpc: '2.0', id, result });
  }
  hosted.url = `${url}/mcp`;
  return hosted;
}

const SIGNED_IN = 'For [redacted Authorization]';
const list = (pipe: RawPipe): Promise<string> => pipe.exchange('{"jsonrpc":"2.0","id":1,"method":"tools/list"}');

it('signs in while wrapping, renews once for two sessions, and names the command when the login has ended', async () => {
  const [hosted, project] = [await startHostedServer(), world.addProject()];
  project.write('.mcp.json', JSON.stringify({ mcpServers: { shop: { type: 'http', url: hosted.url } } }));

  expect(await runSignIn(world, project, ['wrap', '--yes'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('These may change something: order'),
  });
  const folder = join(world.cli.folder, 'mcp', 'logins');
  const file = join(folder, readdirSync(folder)[0] ?? '');
  expect(statSync(file).mode & 0o077).toBe(0);
  const start = (): Promise<RawPipe> => project.startPipe(['--for', 'shop', '--client', 'claude']);
  const pipes = [await start(), await start()] as const;
  const listInBoth = async (text: string): Promise<void> =>
    expect(await Promise.all(pipes.map(list))).toEqual(pipes.map(() => expect.stringContaining(text)));
  await listInBoth(SIGNED_IN);

  hosted.access = undefined;
  await listInBoth(SIGNED_IN);
  expect(hosted.renewals).toBe(1);

  // The token is due, and a killed session has left its lock.
  saveJson(file, { ...(readJson(file) as object), renewAtMs: 1 });
  mkdirSync(`${file}.lock`);
  utimesSync(`${file}.lock`, 0, 0);
  expect(await list(pipes[0])).toContain(SIGNED_IN);
  expect(hosted.renewals).toBe(2);

  [hosted.access, hosted.isDown] = [undefined, true];
  await listInBoth('could not be renewed');
  hosted.isDown = false;
  await listInBoth(SIGNED_IN);

  hosted.access = hosted.refresh = undefined;
  await listInBoth(`The login has expired. A person must run in ${project.folder}: mandate mcp login shop.`);
  expect(await runSignIn(world, project, ['login', 'shop'], { isPasted: true })).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/not the address of this sign-in.*Signed in to shop/s),
  });
  await listInBoth(SIGNED_IN);
});

it('signs in to a server that is not wrapped, through the proxy, and reports a refusal', async () => {
  const [hosted, project] = [await startHostedServer(), world.addProject()];
  const proxy = await listenForTest((_, response) => response.writeHead(502).end());
  let sent = '';
  proxy.server.on('connect', (_, socket) => {
    const target = connect(Number(new URL(hosted.url).port), '127.0.0.1');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket.on('data', (part: Buffer) => (sent += part.toString()));
    for (const each of [socket, target]) each.on('error', () => undefined);
    socket.pipe(target).pipe(socket);
  });
  const login = ['login', 'shop', '--url', hosted.url];
  const pipe = await project.startPipe(['--name', 'shop', '--for', hosted.url]);

  expect(await list(pipe)).toContain('mandate mcp login shop --url URL');
  expect(await project.run(['mcp', 'login', 'shop'])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('--url URL'),
  });
  hosted.isDeclined = true;
  expect(await runSignIn(world, project, login)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('refused (access_denied)'),
  });
  hosted.isDeclined = false;
  expect(await runSignIn(world, project, login, { env: { HTTP_PROXY: proxy.url } })).toMatchObject({ exitCode: 0 });
  expect(sent).toMatch(/GET \/about.*POST \/registration.*POST \/token/s);
  expect(await list(pipe)).toContain(SIGNED_IN);
});
