import { createServer, type Server } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { sendHttpRequest } from '../../../src/lib/http/api.ts';
import { createAccessTokenProvider } from '../../../src/notifications/mail-oauth.ts';
import { PageSettings } from '../../../src/config/page.ts';
import { createPendingSignIn, createSignInProvider } from '../../../src/server/sign-in/provider.ts';

const tunnels: string[] = [];
let service: Server;
let proxy: Server;
beforeAll(async () => {
  service = createServer((request, response) => {
    const issuer = `http://${request.headers.host}`;
    const endpoints = { authorization_endpoint: `${issuer}/authorize`, token_endpoint: `${issuer}/token` };
    if (request.url === '/token') response.end(JSON.stringify({ access_token: 'access-1', expires_in: 3_600 }));
    else if (request.url === '/') response.end('answered');
    else response.setHeader('content-type', 'application/json').end(JSON.stringify({ issuer, ...endpoints }));
  });
  proxy = createServer().on('connect', (request, socket) => {
    const { hostname, port } = new URL(`http://${request.url}`);
    tunnels.push(request.url ?? '');
    const upstream = connect(Number(port), hostname, () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
      upstream.pipe(socket).pipe(upstream);
    });
    upstream.on('error', () => socket.destroy());
    socket.on('error', () => upstream.destroy());
  });
  await Promise.all(
    [service, proxy].map((each) => new Promise<void>((resolve) => each.listen(0, '127.0.0.1', resolve))),
  );
});
afterEach(() => {
  vi.unstubAllEnvs();
  tunnels.length = 0;
});
afterAll(() => {
  for (const each of [service, proxy]) {
    each.closeAllConnections();
    each.close();
  }
});

const addressOf = (server: Server): string => `127.0.0.1:${(server.address() as AddressInfo).port}`;
const ask = (): ReturnType<typeof sendHttpRequest> =>
  sendHttpRequest(`http://${addressOf(service)}/`, {
    method: 'GET',
    headers: {},
    signal: AbortSignal.timeout(240_000),
  });

it('sends requests to providers through the proxy of the environment', async () => {
  vi.stubEnv('HTTP_PROXY', `http://${addressOf(proxy)}`);
  vi.stubEnv('NO_PROXY', '');

  expect(await ask()).toMatchObject({ status: 200, text: 'answered' });
  expect(tunnels).toEqual([addressOf(service)]);
});

it('accepts the address of a proxy without http://', async () => {
  vi.stubEnv('HTTP_PROXY', addressOf(proxy));
  vi.stubEnv('NO_PROXY', '');

  expect(await ask()).toMatchObject({ status: 200, text: 'answered' });
  expect(tunnels).toEqual([addressOf(service)]);
});

it('fetches access to a mailbox and signs people in through the same proxy', async () => {
  vi.stubEnv('HTTP_PROXY', `http://${addressOf(proxy)}`);
  vi.stubEnv('NO_PROXY', '');
  const issuer = `http://${addressOf(service)}`;
  const oauth = { tokenUrl: `${issuer}/token`, clientId: 'mandate', refreshToken: 'r', clientSecret: undefined };

  expect(await createAccessTokenProvider(oauth)()).toBe('access-1');
  expect(tunnels).toEqual([addressOf(service)]);

  tunnels.length = 0;
  const page = PageSettings.parse({ url: 'http://127.0.0.1:1', signIn: { issuer, clientId: 'mandate' } });
  const provider = createSignInProvider(page.signIn!, undefined, 'http://127.0.0.1:1');
  expect((await provider.createSignInUrl(createPendingSignIn('/'))).pathname).toBe('/authorize');
  expect(tunnels).toEqual([addressOf(service)]);
});

it.each(['127.0.0.1', 'fd00::/8, 127.0.0.0/8'])('connects directly to hosts of NO_PROXY=%s', async (hosts) => {
  vi.stubEnv('HTTP_PROXY', `http://${addressOf(proxy)}`);
  vi.stubEnv('NO_PROXY', hosts);

  expect(await ask()).toMatchObject({ status: 200, text: 'answered' });
  expect(tunnels).toEqual([]);
});
