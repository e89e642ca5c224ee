import { Hono } from 'hono';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { expect, it, onTestFinished } from 'vitest';
import { PageSettings } from '../../../src/config/page.ts';
import { listenOnPort } from '../../../src/server/server.ts';
import { createPendingSignIn, createSignInProvider } from '../../../src/server/sign-in/provider.ts';

const PAGE = 'http://localhost';
const CLIENT_ID = 'mandate-1.apps';
const SECRET = 'a-secret_with.signs';
const CHALLENGE = { 'WWW-Authenticate': 'Basic realm="token"' };
const { privateKey, publicKey } = await generateKeyPair('ES256');

interface Quirks {
  /** Makes the answer to wrong credentials. */
  readonly refuse?: () => Response;
  readonly spendsCode?: boolean;
  readonly methods?: readonly string[] | undefined;
}

interface World {
  /** Where each token request had the secret. */
  readonly attempts: readonly ('header' | 'body')[];
  readonly signIn: (code?: string) => Promise<string>;
}

/** Starts a provider that doesn't percent-decode the Basic header. */
async function startProvider(quirks: Quirks = {}, secret = SECRET): Promise<World> {
  const { refuse, spendsCode, methods } = {
    refuse: () => Response.json({ error: 'invalid_client' }, { status: 400 }),
    methods: ['client_secret_post', 'client_secret_basic'],
    ...quirks,
  };
  const attempts: ('header' | 'body')[] = [];
  const spent = new Set<unknown>(['spent']);
  const app = new Hono();
  const server = await listenOnPort(app, '127.0.0.1', 0);
  onTestFinished(() => server.close());
  const issuer = server.localUrl;
  app.get('/.well-known/openid-configuration', (context) =>
    context.json({
      issuer,
      token_endpoint: `${issuer}/token`,
      jwks_uri: `${issuer}/keys`,
      id_token_signing_alg_values_supported: ['ES256'],
      token_endpoint_auth_methods_supported: methods,
    }),
  );
  app.get('/keys', async (context) => context.json({ keys: [await exportJWK(publicKey)] }));
  app.post('/token', async (context) => {
    const { code, client_secret: posted } = await context.req.parseBody();
    const header = context.req.header('Authorization');
    attempts.push(header === undefined ? 'body' : 'header');
    if (posted !== SECRET && header !== `Basic ${btoa(`${CLIENT_ID}:${SECRET}`)}`) {
      if (spendsCode) spent.add(code);
      return refuse();
    }
    if (spent.has(code)) return context.json({ error: 'invalid_grant' }, 401, CHALLENGE);
    const token = await new SignJWT({ iss: issuer, aud: CLIENT_ID, sub: 'ana', nonce: code })
      .setProtectedHeader({ alg: 'ES256' })
      .setIssuedAt()
      .setExpirationTime('5m')
      .sign(privateKey);
    return context.json({ access_token: 'access', token_type: 'Bearer', id_token: token });
  });

  const page = PageSettings.parse({ url: PAGE, signIn: { issuer, clientId: CLIENT_ID } });
  const provider = createSignInProvider(page.signIn!, secret, PAGE);
  return {
    attempts,
    async signIn(code) {
      const begun = createPendingSignIn('/');
      const query = `?code=${code ?? begun.nonce}&state=${begun.state}`;
      return (await provider.fetchIdentityAfterSignIn(query, begun)).subject;
    },
  };
}

it.each<[string, Quirks]>([
  ['answers invalid_client', {}],
  [
    'adds a challenge',
    { refuse: () => Response.json({ error: 'invalid_client' }, { status: 400, headers: CHALLENGE }) },
  ],
  ['sends only a challenge', { refuse: () => new Response(null, { status: 401, headers: CHALLENGE }) }],
  ['lists no methods', { methods: undefined }],
])('switches to the other method for good if the provider %s', async (_what, quirks) => {
  const { signIn, attempts } = await startProvider(quirks);

  expect(await signIn()).toBe('ana');
  expect(await signIn()).toBe('ana');
  expect(attempts).toEqual(['header', 'body', 'body']);
});

it('signs in two people whose first attempts overlap', async () => {
  const { signIn } = await startProvider();

  expect(await Promise.all([signIn(), signIn()])).toEqual(['ana', 'ana']);
});

it('asks for one more sign-in if the refused attempt has spent the code', async () => {
  const { signIn } = await startProvider({ spendsCode: true });

  await expect(signIn()).rejects.toThrow("didn't finish. Sign in again.");
  expect(await signIn()).toBe('ana');
});

it('keeps its method if only the code is refused', async () => {
  const { signIn, attempts } = await startProvider();
  await signIn();

  await expect(signIn('spent')).rejects.toThrow('has expired');
  expect(attempts).toEqual(['header', 'body', 'body']);
});

it.each([
  [['client_secret_basic'], ['header']],
  [['client_secret_post'], ['body']],
  [
    ['client_secret_basic', 'client_secret_post'],
    ['header', 'body'],
  ],
])('tries a wrong secret once with each of %j', async (methods, expected) => {
  const { signIn, attempts } = await startProvider({ methods }, 'wrong');

  await expect(signIn()).rejects.toThrow("isn't set up correctly");
  expect(attempts).toEqual(expected);
});
