import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { govern, type CallError } from '../../packages/tools/index.ts';
import { createMandate } from '../../src/client.ts';
import { explainMismatch, PROTOCOL, PROTOCOL_HEADER } from '../../src/contract/protocol.ts';
import { CallWorld } from '../support/call-world.ts';
import { tokenFor } from '../support/tokens.ts';
import { startServer } from '../tools/support.ts';

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: 'version: 2\nallow: [{ tool: ping }]' });
});
afterAll(() => world.stop());

const createCall = () => ({ session: randomUUID(), tool: 'ping', input: {}, attempt: randomUUID() });

function startNewer(): Promise<string> {
  const headers = { [PROTOCOL_HEADER]: PROTOCOL + 1 };
  const body = JSON.stringify({ error: { type: 'VersionMismatch', message: explainMismatch(PROTOCOL, PROTOCOL + 1) } });
  return startServer((_, response) => void response.writeHead(400, headers).end(body));
}

/** Stands in for a server without the check, which refuses the field `protocol` like any unknown one. */
function startUnchecked(isUpgraded: (path: string) => boolean = () => false): Promise<string> {
  return startServer((request, response) => {
    void (async () => {
      const path = (request.url ?? '').replace('/api', '');
      const body = await text(request);
      const answer = await world.post(path, isUpgraded(path) ? body : body.replace('"protocol"', '"unknown"'));
      response.writeHead(answer.status).end(await answer.text());
    })();
  });
}

const startErrorPage = (status: number) =>
  startServer((_, response) => void response.writeHead(status, { 'content-type': 'text/html' }).end('<h1>No</h1>'));

describe('the server', () => {
  describe.each([
    [PROTOCOL - 1, 'Upgrade Mandate on this machine'],
    [PROTOCOL + 1, 'Upgrade the server'],
  ])('with a client of version %i', (protocol, advice) => {
    const error = { type: 'VersionMismatch', message: expect.stringContaining(advice) };

    it.each([
      ['GET', '/me'],
      ['POST', '/hook'],
    ])('refuses %s %s by its header', async (method, path) => {
      const headers = { authorization: `Bearer ${world.key}`, [PROTOCOL_HEADER]: String(protocol) };
      const answer = await fetch(`${world.url}/api${path}`, {
        method,
        headers,
        ...(method === 'POST' && { body: '{}' }),
      });

      expect(answer.status).toBe(400);
      expect(answer.headers.get(PROTOCOL_HEADER)).toBe(String(PROTOCOL));
      expect(await answer.json()).toEqual({ error });
    });

    it('refuses a call, and claims nothing', async () => {
      const call = createCall();

      expect(await (await world.post('/calls', { ...call, protocol })).json()).toEqual({ error });
      expect(await world.call({ ...call, attempt: randomUUID() })).toMatchObject({ status: 'run' });
    });

    it('records an outcome', async () => {
      const call = createCall();
      const { id } = await world.call(call);
      await world.post(`/calls/${id}/outcome`, { attempt: call.attempt, outcome: 'happened', result: 7, protocol });

      expect(await world.call({ ...call, attempt: randomUUID() })).toMatchObject({ status: 'done', result: 7 });
    });

    it('takes back a claim that was never used', async () => {
      const call = createCall();
      await world.call(call);
      await world.post('/calls', { ...call, unstarted: true, protocol });

      expect(await world.call({ ...call, attempt: randomUUID() })).toMatchObject({ status: 'run' });
    });
  });

  it('refuses a version that is no number', async () => {
    const answer = await world.post('/calls', { ...createCall(), protocol: '0.9.0' });

    expect(await answer.json()).toMatchObject({ error: { type: 'InvalidInput' } });
  });
});

const PYTHON_CALL = `
import sys
from mandate_tools import CallError, govern
try:
    print(govern(session=sys.argv[1], name="ping", raises=True, retry_seconds=200)(lambda: "ran")())
except CallError as error:
    print(f"{error.status}: {error}")`;

async function callInPython(url: string, session: string): Promise<string> {
  const PYTHONPATH = fileURLToPath(new URL('../../packages/python', import.meta.url));
  const env = { MANDATE_URL: url, MANDATE_AGENT_KEY: world.key, PYTHONPATH };
  return (await execa('python3', ['-B', '-c', PYTHON_CALL, session], { env })).stdout;
}

function callInTypeScript(url: string, session: string): Promise<string> {
  const ping = govern<object, string>(() => 'ran', {
    url,
    agentKey: world.key,
    session,
    name: 'ping',
    retrySeconds: 200,
  });
  return ping({}).catch((error: CallError) => `${error.status}: ${error.message}`);
}

describe.each([
  ['TypeScript', callInTypeScript],
  ['Python', callInPython],
])('the library for %s', (_, call) => {
  it('starts nothing on a server without the check', async () => {
    const session = randomUUID();

    expect(await call(await startUnchecked(), session)).toMatch(/^invalid: .*Upgrade the server/);
    expect(await world.call({ ...createCall(), session })).toMatchObject({ status: 'run' });
  });

  it('asks for its own upgrade if the server is newer', async () => {
    expect(await call(await startNewer(), 'chat')).toMatch(/^invalid: .*Upgrade the library/);
  });

  it("doesn't take a proxy's error page for another version", async () => {
    expect(await call(await startErrorPage(400), 'chat')).toContain("is not Mandate's");
  });

  it('reports an outcome to a server that was rolled back while the tool ran', async () => {
    const session = randomUUID();

    expect(await call(await startUnchecked((path) => path === '/calls'), session)).toBe('ran');
    expect(await world.call({ ...createCall(), session })).toMatchObject({ status: 'done', result: 'ran' });
  });
});

describe('the client of the API', () => {
  async function pause(url: string): Promise<unknown> {
    const mandate = createMandate({ url, token: await tokenFor(world.mandate.store, 'gus') });
    return mandate.pause({ scope: 'tool', tool: 'ping' }, { reason: 'an audit' }).catch((error: unknown) => error);
  }

  it('sends no change to a server without the check', async () => {
    const methods: unknown[] = [];
    const url = await startServer(({ method }, response) => {
      methods.push(method);
      response.end('{"id":"gus"}');
    });

    expect(await pause(url)).toMatchObject({
      type: 'VersionMismatch',
      message: expect.stringContaining('Upgrade the server'),
    });
    expect(methods).toEqual(['GET']);
  });

  it("asks for the server's upgrade if one without the check refuses its input", async () => {
    const body = JSON.stringify({ error: { type: 'InvalidInput', message: 'Unknown operation.' } });
    const url = await startServer((_, response) => void response.writeHead(404).end(body));

    expect(await pause(url)).toMatchObject({ type: 'VersionMismatch' });
  });

  it('asks for its own upgrade if the server is newer', async () => {
    expect(await pause(await startNewer())).toMatchObject({
      type: 'VersionMismatch',
      message: expect.stringContaining('Upgrade Mandate on this machine'),
    });
  });

  it.each([200, 502])("doesn't take a proxy's page with status %i for another version", async (status) => {
    expect(await pause(await startErrorPage(status))).toMatchObject({ type: 'Unavailable' });
  });

  it("doesn't take a gateway's typed error for another version", async () => {
    const body = JSON.stringify({ error: { type: 'access_denied', message: 'Use the VPN.' } });
    const url = await startServer((_, response) => void response.writeHead(403).end(body));

    expect(await pause(url)).toMatchObject({ message: 'Use the VPN.' });
  });
});
