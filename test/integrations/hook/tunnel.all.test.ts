import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { openTunnel } from '../../../src/integrations/hook/team/tunnel.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { SELF_SIGNED } from '../../support/self-signed.ts';
import { until } from '../../support/until.ts';
import { HookHome } from './hook-home.ts';

const LOGIN = `Basic ${Buffer.from('ana:p@ss').toString('base64')}`;

async function listen(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

function forward(socket: Socket, port: number): void {
  const upstream = connect(port, '127.0.0.1');
  upstream.on('error', () => socket.destroy()).pipe(socket);
  socket.on('error', () => upstream.destroy()).pipe(upstream);
}

/** Starts a proxy that needs a login, and leads to one port whatever it is asked for. Returns its host and port. */
async function startProxy(port: number, asked: Set<string | undefined> = new Set()): Promise<string> {
  const proxy = createServer().on('connect', ({ url, headers }: IncomingMessage, socket: Socket) => {
    asked.add(url);
    if (headers['proxy-authorization'] !== LOGIN) return void socket.end('HTTP/1.1 407 Sign in\r\n\r\n');
    socket.write('HTTP/1.1 200 Connected\r\n\r\n');
    forward(socket, port);
  });
  return `127.0.0.1:${await listen(proxy)}`;
}

it("asks the team's Mandate through HTTPS_PROXY, and checks its certificate", async () => {
  const team = await CallWorld.start({ rules: 'approvers: [ana]', server: { agentCalls: { hookSecret: 'unused' } } });
  onTestFinished(() => team.stop());
  const front = createTlsServer(SELF_SIGNED, (socket) => forward(socket, Number(new URL(team.url).port)));
  const asked = new Set<string | undefined>();
  const proxy = await startProxy(await listen(front), asked);
  const laptop = new HookHome('.claude');
  laptop.write('root.pem', SELF_SIGNED.cert);
  const env = { HTTPS_PROXY: `http://ana:p%40ss@${proxy}`, NODE_EXTRA_CA_CERTS: laptop.path('root.pem') };
  await laptop.init([], { env: { ...env, MANDATE_URL: 'https://hooks.example', MANDATE_AGENT_KEY: team.key } });

  const approved = laptop.call('npm publish', { env });
  const { requestId } = await until('the request', async () => (await team.client.inbox())[0]);
  await castVote(team.client, requestId, { by: 'ana', verdict: 'approve' });

  expect(await approved).toBe('');
  expect([...asked]).toEqual(['hooks.example:443']);
  expect(await laptop.call('npm publish', { env: { HTTPS_PROXY: env.HTTPS_PROXY } })).toMatch(/"deny".*SELF_SIGNED/);
  expect(await laptop.call('npm publish', { env: { ...env, HTTPS_PROXY: proxy } })).toMatch(
    /"deny".*the proxy in HTTPS_PROXY fails with status 407/,
  );
});

it.each([
  ['https://team.example', '*', false],
  ['https://a.team.example', 'other.example, .TEAM.example', false],
  ['https://team.example:8320', 'team.example:8320', false],
  ['http://10.1.2.3', '10.0.0.0/8', false],
  ['http://127.0.0.1:8320', '', false],
  ['https://steam.example', 'team.example', true],
  ['https://team.example', 'team.example:8320', true],
  ['http://11.1.2.3', '10.0.0.0/8,11.0.0.0/99', true],
])('uses the proxy for %s with NO_PROXY=%s: %s', async (url, NO_PROXY, isUsed) => {
  const env = { HTTP_PROXY: await startProxy(0), NO_PROXY };

  const tunnel = await openTunnel(new URL(url), env, new AbortController().signal).catch(
    (error: Error) => error.message,
  );

  expect(tunnel).toBe(isUsed ? 'the proxy in HTTP_PROXY fails with status 407' : undefined);
});
