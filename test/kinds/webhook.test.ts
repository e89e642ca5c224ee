import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { Webhook } from 'standardwebhooks';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ExecutorSettings } from '../../src/kinds/kind.ts';
import { webhook } from '../../src/kinds/webhook.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { startFakeApi, type ApiAnswer } from '../support/fake-api.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { SELF_SIGNED } from '../support/self-signed.ts';
import { until } from '../support/until.ts';

type Context = Parameters<typeof webhook.execute>[0];

// An answer that leaves it open, or a connection that ended without a readable one.
const UNKNOWN = /may have happened|other side closed|ECONNRESET|Expected HTTP/;

let receiver: Receiver;
beforeEach(async () => {
  receiver = await startReceiver();
});
afterEach(() => receiver.close());

function context(url: string, { settings = {}, body = { text: 'hello' }, signal }: Given = {}): Context {
  const target = { url };
  const payload = { body };
  return {
    draft: {
      id: 'draft-1',
      kind: 'webhook',
      target,
      payload,
      agent: 'agent-1',
      run: 'run-1',
      createdAt: '2026-03-01T09:00:00.000Z',
      expiresAt: '2026-03-02T09:00:00.000Z',
      digest: `sha256:${'0'.repeat(64)}`,
      keyId: 'k1',
    },
    target,
    payload,
    // A delivery needs neither.
    store: undefined as never,
    artifacts: undefined as never,
    settings: {
      registriesFolder: '/nowhere',
      webhookUrls: [receiver.url],
      webhookSecret: receiver.env['MANDATE_WEBHOOK_SECRET'],
      ...settings,
    },
    signal: signal ?? new AbortController().signal,
  };
}
interface Given {
  settings?: Partial<ExecutorSettings>;
  body?: Context['payload']['body'];
  signal?: AbortSignal;
}

describe('a delivery', () => {
  it('is signed, has the canonical body, and carries the id of its draft', async () => {
    const acted = await webhook.execute(context(`${receiver.url}/ok`, { body: { b: 'ä', a: [1, null] } }));

    expect(acted).toEqual({ happened: { url: `${receiver.url}/ok`, deliveryId: 'draft-1', status: 200 } });
    expect(receiver.bodies('draft-1')).toEqual(['{"a":[1,null],"b":"ä"}']);
    expect(receiver.forged).toBe(0);
  });

  it.each([200, 201, 202, 204])('has happened when it is answered with %i', async (status) => {
    expect(await webhook.execute(context(`${receiver.url}/answer/${status}`))).toMatchObject({ happened: { status } });
  });

  it('has happened when the answer breaks off after its status', async () => {
    expect(await webhook.execute(context(`${receiver.url}/half`))).toMatchObject({ happened: { status: 200 } });
  });

  it('has happened once the receiver has sent its status', async () => {
    const server = createHttpServer((_request, response) => void response.writeHead(200).write('working'));
    const url = `http://127.0.0.1:${await listen(server)}/`;
    const signal = AbortSignal.timeout(240_000);

    const acted = await webhook.execute(context(url, { settings: { webhookUrls: [url] }, signal }));
    server.close();

    expect(acted).toMatchObject({ happened: { status: 200 } });
    expect(signal.aborted).toBe(false);
  });

  it.each([302, 303, 304])(
    'is unknown when it is answered with %i, as one that has taken it may do',
    async (status) => {
      await expect(webhook.execute(context(`${receiver.url}/answer/${status}`))).rejects.toThrow(/may have happened/);
      expect(receiver.count('draft-1')).toBe(1);
    },
  );

  it.each([301, 307, 308])('is not led elsewhere by %i, which says that nothing was done', async (status) => {
    const acted = await webhook.execute(context(`${receiver.url}/answer/${status}`));

    expect(acted).toEqual({ failed: expect.stringContaining(`redirect (${status}), which is not followed`) });
    expect(receiver.count('draft-1')).toBe(1);
  });

  it.each([400, 401, 403, 404, 405, 406, 410, 411, 413, 414, 415, 421, 422, 426, 428, 429, 431, 451])(
    'was certainly refused with %i, and is not sent again',
    async (status) => {
      const acted = await webhook.execute(context(`${receiver.url}/answer/${status}`));

      expect(acted).toMatchObject({ failed: `POST to ${receiver.url}/answer/${status}: answered ${status}` });
      expect(receiver.count('draft-1')).toBe(1);
    },
  );

  it('was refused when that is said before its body was read', async () => {
    expect(await webhook.execute(context(`${receiver.url}/early/413`))).toEqual({
      failed: expect.stringContaining('413'),
    });
  });

  it('tells how long the receiver wants to be left alone', async () => {
    expect(await webhook.execute(context(`${receiver.url}/answer/429`))).toMatchObject({ holdSeconds: 120 });
  });

  it.each([
    'answer/408',
    'answer/409',
    'answer/425',
    'answer/500',
    'answer/502',
    'answer/503',
    'answer/504',
    'cut',
    'reset',
    'garbage',
  ])('has an unknown outcome after /%s, and is not sent again', async (path) => {
    await expect(webhook.execute(context(`${receiver.url}/${path}`))).rejects.toThrow(UNKNOWN);

    expect(receiver.count('draft-1')).toBe(1);
  });

  it('has an unknown outcome when the connection breaks before its body was read', async () => {
    await expect(webhook.execute(context(`${receiver.url}/cut-early`))).rejects.toThrow(UNKNOWN);
  });

  it('has an unknown outcome when its time is over before an answer', async () => {
    const over = new AbortController();

    const acted = webhook.execute(context(`${receiver.url}/hang`, { signal: over.signal }));
    acted.catch(() => undefined);
    await until('the delivery to arrive', () => receiver.count('draft-1') === 1);
    over.abort();

    await expect(acted).rejects.toThrow(/abort/i);
  });

  it('is not sent to a server with an untrusted certificate', async () => {
    let arrived = 0;
    const server = createHttpsServer(SELF_SIGNED, () => (arrived += 1));
    const url = `https://127.0.0.1:${await listen(server)}/`;
    const settings = { webhookUrls: [url] };

    const acted = await webhook.execute(context(url, { settings }));
    server.close();

    expect(acted).toEqual({
      failed: `POST to ${url}: nothing was sent, because the connection failed (DEPTH_ZERO_SELF_SIGNED_CERT). Check the connection, then propose the action again.`,
      temporary: true,
    });
    expect(arrived).toBe(0);
  });

  it('has certainly not happened if the port is closed', async () => {
    const url = `http://127.0.0.1:${(await findFreePorts(1))[0]}/`;

    const acted = await webhook.execute(context(url, { settings: { webhookUrls: [url] } }));

    expect(acted).toEqual({
      failed: `POST to ${url}: nothing was sent, because the connection failed (ECONNREFUSED). Check the connection, then propose the action again.`,
      temporary: true,
    });
  });
});

describe('the lookup', () => {
  it('finds a delivery whose receiver keeps it and says so', async () => {
    const given = context(`${receiver.url}/kept/500`);
    await expect(webhook.execute(given)).rejects.toThrow(UNKNOWN);

    expect(await webhook.lookUp(given)).toEqual({
      happened: { url: `${receiver.url}/kept/500`, deliveryId: 'draft-1' },
    });
    expect(receiver.count('draft-1')).toBe(1);
    expect(receiver.forged).toBe(0);
  });

  it('does not know of one that the receiver has not had, since it may be under way', async () => {
    expect(await webhook.lookUp(context(`${receiver.url}/kept/500`))).toEqual({
      unknown: expect.stringMatching(/did not confirm delivery draft-1/),
    });
  });

  it.each(['answer/500', 'ok', 'hang', 'cut', 'hold', 'early/200'])(
    'does not know at /%s, where look-ups are not answered',
    async (path) => {
      const given = context(`${receiver.url}/${path}`);

      expect(await webhook.lookUp(given)).toEqual({ unknown: expect.stringContaining('answered 404') });
      expect(receiver.count('draft-1')).toBe(0);
    },
  );

  const yes = { delivery: 'draft-1', delivered: true };
  const head = { 'webhook-lookup': 'draft-1' };
  const NO: readonly (readonly [string, ApiAnswer])[] = [
    ['the right words without the header: it answers everything so', { status: 200, body: yes }],
    ['another id in the header', { status: 200, headers: { 'webhook-lookup': 'draft-2' }, body: yes }],
    ['another id', { status: 200, headers: head, body: { ...yes, delivery: 'draft-2' } }],
    ['no', { status: 200, headers: head, body: { ...yes, delivered: false } }],
    ['a truthy word', { status: 200, headers: head, body: { ...yes, delivered: 'true' } }],
    ['neither', { status: 200, headers: head, body: {} }],
    ['a list', { status: 200, headers: head, body: [yes] }],
    ['a web page', { status: 200, headers: head, body: '<html>Welcome</html>' }],
    ['nothing', { status: 200, headers: head, body: '' }],
    ...[201, 202, 203, 206, 302, 401, 404, 405, 409, 500].map(
      (status) => [`a ${status}`, { status, headers: { ...head, location: '/elsewhere' }, body: yes }] as const,
    ),
  ];
  it.each(NO)('does not take for a yes: %s', async (_what, answer) => {
    const api = await startFakeApi(() => answer);
    try {
      const given = context(`${api.url}/hook`, { settings: { webhookUrls: [api.url] } });

      expect(await webhook.lookUp(given)).toEqual({ unknown: expect.stringContaining('draft-1') });
      expect(api.requests).toHaveLength(1);
    } finally {
      await api.close();
    }
  });

  it('takes that very answer for a yes when nothing is wrong with it, and has signed its question', async () => {
    const api = await startFakeApi(() => ({ status: 200, headers: head, body: yes }));
    try {
      const given = context(`${api.url}/hook?a=b`, { settings: { webhookUrls: [api.url] } });

      expect(await webhook.lookUp(given)).toHaveProperty('happened');

      const [asked] = api.requests;
      expect(asked).toMatchObject({ method: 'GET', body: '', headers: { ...head, 'webhook-id': 'lookup_draft-1' } });
      expect(`${asked?.url.pathname}${asked?.url.search}`).toBe('/hook?a=b');
      const verified = new Webhook(given.settings.webhookSecret ?? '');
      expect(verified.sign('lookup_draft-1', new Date(Number(asked?.headers['webhook-timestamp']) * 1_000), '')).toBe(
        asked?.headers['webhook-signature'],
      );
    } finally {
      await api.close();
    }
  });

  it('contacts only receivers that are still allowed', async () => {
    const unlisted = context(`${receiver.url}/kept/200`, { settings: { webhookUrls: ['https://hooks.example'] } });
    const unsigned = context(`${receiver.url}/kept/200`, { settings: { webhookSecret: undefined } });
    await webhook.execute(context(`${receiver.url}/kept/200`));

    expect(await webhook.lookUp(unlisted)).toEqual({ unknown: expect.stringContaining('MANDATE_WEBHOOK_URLS') });
    expect(await webhook.lookUp(unsigned)).toEqual({ unknown: expect.stringContaining('MANDATE_WEBHOOK_SECRET') });
  });
});

describe('where a delivery may go', () => {
  const SETTINGS = {
    webhookUrls: ['https://hooks.example/team', 'http://[::1]:8080', 'https://müller.example/'],
  };

  it.each([
    'https://hooks.example/team',
    'https://hooks.example/team/a?b=c',
    'https://hooks.example/team/%41/b',
    'http://[::1]:8080/x',
    'http://[::1]:8080',
    'https://xn--mller-kva.example/x',
  ])('%s is on the list', async (url) => {
    expect(webhook.target.safeParse({ url }).success).toBe(true);
    expect(await webhook.check(context(url, { settings: SETTINGS }))).toBeUndefined();
  });

  it.each([
    'http://hooks.example/team',
    'https://hooks.example:444/team',
    'https://hooks.example/teams',
    'https://hooks.example/',
    'https://hooks.example/team/../admin',
    'https://hooks.example/team/%2e%2e/admin',
    'https://hooks.example/team/..%2fadmin',
    'https://hooks.example/team/%2e%2e%5cadmin',
    'https://hooks.example/team/..;/admin',
    'https://hooks.example/team/%zz',
    'https://hooks.example./team',
    'https://hooks.example.evil.example/team',
    'https://evil.example/https://hooks.example/team',
    'http://[::1]:8081/',
    'http://127.0.0.1:8080/',
    'http://localhost:8080/',
    'https://muller.example/',
  ])('%s is not', async (url) => {
    expect(await webhook.check(context(url, { settings: SETTINGS }))).toBe(
      `The executor may not send to ${url}. Add it to MANDATE_WEBHOOK_URLS (now: https://hooks.example/..., http://[::1]:8080/..., https://xn--mller-kva.example/...).`,
    );
  });

  it.each([
    'https://ana:secret@hooks.example/team',
    'https://ana@hooks.example/team',
    'https://hooks.example@evil.example/team',
    'https://hooks.example/te\nam',
    'https://hooks.example/te\u202Eam',
    'ftp://hooks.example/team',
    'javascript:alert(1)',
    '//hooks.example/team',
    `https://hooks.example/${'a'.repeat(2_000)}`,
  ])('%j is no target at all', (url) => {
    expect(webhook.target.safeParse({ url }).success).toBe(false);
  });

  it.each([
    ['http://0x7f.1/x', 'http://127.0.0.1/x'],
    ['https://аpple.example/x', 'https://xn--pple-43d.example/x'],
    ['https://HOOKS.EXAMPLE/team', 'https://hooks.example/team'],
    ['https://hooks.example:443/team', 'https://hooks.example/team'],
    ['http://[0:0:0:0:0:0:0:1]:8080/x', 'http://[::1]:8080/x'],
    ['https://hooks.example/team/../admin', 'https://hooks.example/admin'],
    ['https://hooks.example/team/%2e%2E/admin', 'https://hooks.example/admin'],
    [String.raw`https://hooks.example/team\..\admin`, 'https://hooks.example/admin'],
    ['https://hooks.example?a', 'https://hooks.example/?a'],
  ])('%s is refused, because it would be sent in another form', (url, sent) => {
    const read = webhook.target.safeParse({ url });

    expect(read.error?.issues.map(({ message }) => message)).toEqual([
      `the address must be written in its normalized form, ${sent}`,
    ]);
    expect(webhook.target.safeParse({ url: sent }).success).toBe(true);
  });

  it('a body may have 256 KiB in its canonical form, and no byte more', () => {
    const fits = { body: 'ä'.repeat(128 * 1024 - 1) };

    expect(webhook.payload.safeParse(fits).success).toBe(true);
    expect(webhook.payload.safeParse({ body: `${fits.body}x` }).success).toBe(false);
    expect(webhook.payload.safeParse({}).success).toBe(false);
  });

  it('nothing is sent without a secret to sign with', async () => {
    const given = context(`${receiver.url}/ok`, { settings: { webhookSecret: undefined } });

    expect(await webhook.check(given)).toBe(
      'The executor cannot sign webhooks. Set MANDATE_WEBHOOK_SECRET in its environment to whsec_ and at least 24 bytes in base64.',
    );
  });

  it.each([
    'http://2130706433',
    'http://0x7f000001',
    'http://0177.0.0.1',
    'http://127.1',
    'http://127.0.0.1.',
    'http://１２７.0.0.1',
  ])('an address in an odd form is that address: %s', async (odd) => {
    const { port } = new URL(receiver.url);
    const url = `${odd}:${port}/ok`;

    const listed = context(url);
    const unlisted = context(url, { settings: { webhookUrls: ['http://hooks.example'] } });

    expect(await webhook.check(listed)).toBeUndefined();
    expect(await webhook.execute(listed)).toMatchObject({ happened: { status: 200 } });
    expect(await webhook.check(unlisted)).toMatch(/The executor may not send to/);
  });
});

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  return (server.address() as AddressInfo).port;
}
