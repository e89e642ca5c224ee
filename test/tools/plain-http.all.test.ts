import dns from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { listWaiting } from '../../packages/tools/index.ts';
import { createAgentKey, createPersonalToken } from '../../src/activities/approval/decision-proof.ts';
import { verifyNamedTeam } from '../../src/cli/agent/setup/team.ts';
import { createApiCaller } from '../../src/client/api-client.ts';
import { PYTHON_SOURCE } from '../support/python.ts';
import { catchWarnings, errorOf } from './support.ts';

// The resolver and both HTTP clients are replaced, so nothing here connects to these hosts.

const { addresses, sent, refused } = JSON.parse(readFileSync(new URL('plain-http.json', import.meta.url), 'utf8')) as {
  addresses: Record<string, string[] | undefined>;
  sent: string[];
  refused: string[];
};

async function lookUp(host: string): Promise<{ address: string }[]> {
  const found = addresses[host];
  if (found === undefined) throw Object.assign(new Error('no such host'), { code: 'ENOTFOUND' });
  return found.map((address) => ({ address }));
}

beforeEach(() => {
  vi.spyOn(dns, 'lookup').mockImplementation(lookUp as never);
  vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json({ status: 'listed', calls: [] }));
  vi.spyOn(http, 'request').mockImplementation(() => {
    throw new Error('no network');
  });
});
afterEach(() => void vi.restoreAllMocks());

const list = (url: string) => listWaiting({ session: 'chat', url, agentKey: 'mdk_test', retrySeconds: 0 });

it.each(sent)('sends the key to %s', async (url) => {
  expect(await list(url)).toEqual([]);
});

it.each(refused)("doesn't send the key to %s", async (url) => {
  expect(await errorOf(list(url))).toMatchObject({ status: 'invalid', message: expect.stringContaining('https://') });
  expect(fetch).not.toHaveBeenCalled();
});

it('treats a failed lookup as an outage', async () => {
  catchWarnings();

  const error = await errorOf(list('http://unknown.example.org'));

  expect(error).toMatchObject({ status: 'unreachable', mayHaveArrived: false });
  expect(fetch).not.toHaveBeenCalled();
});

describe.each([
  ['the API client', (url: string) => createApiCaller({ url, token: createPersonalToken().token })('me', {})],
  ['mandate init', (url: string) => verifyNamedTeam({ agent: { url, key: createAgentKey().key } } as never)],
])('%s', (_name, connect) => {
  const countRequests = () => vi.mocked(fetch).mock.calls.length + vi.mocked(http.request).mock.calls.length;

  it('connects to a host on a private network', async () => {
    await connect('http://mandate.corp.example.org').catch(() => undefined);

    expect(countRequests()).toBe(1);
  });

  it.each([
    ['a public host', 'http://mandate.example.org', { message: expect.stringContaining('https://') }],
    ["a host that it can't find", 'http://unknown.example.org', { type: 'Unavailable' }],
  ])('sends nothing to %s', async (_host, url, error) => {
    await expect(connect(url)).rejects.toMatchObject(error);
    expect(countRequests()).toBe(0);
  });
});

it('does the same in Python', async () => {
  const file = fileURLToPath(new URL('test_plain_http.py', import.meta.url));

  const { stderr } = await execa('python3', ['-B', file], { env: { PYTHONPATH: PYTHON_SOURCE }, reject: false });

  expect(stderr).toMatch(/^OK$/m);
});
