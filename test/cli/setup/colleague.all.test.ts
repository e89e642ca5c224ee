import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { findRunningHookServer } from '../../../src/integrations/hook/hook-server.ts';
import { findOuterHost } from '../../../src/dev/sharing.ts';
import { until } from '../../support/until.ts';
import { HookHome } from '../../integrations/hook/hook-home.ts';
import { withVersion } from '../../support/with-version.ts';

const ANY_PORT = '127.0.0.1:0';

async function json(home: HookHome, ...args: string[]) {
  return JSON.parse(await home.mandate([...args, '--json']));
}

function post(url: string, fields: Record<string, string>, cookie = ''): Promise<Response> {
  const headers = { origin: new URL(url).origin, cookie };
  return fetch(url, { method: 'POST', headers, body: new URLSearchParams(fields), redirect: 'manual' });
}

function follow(link: string): Promise<Response> {
  const [url = '', token = ''] = link.split('#');
  return post(url, { token });
}

const cookieOf = (response: Response): string => response.headers.get('set-cookie')?.split(';')[0] ?? '';
const fieldOf = (html: string, name: string): string =>
  new RegExp(`name="${name}" value="([^"]*)"`).exec(html)?.[1] ?? '';
const isListening = (url: string): Promise<boolean> =>
  fetch(`${url}/health`).then(
    ({ ok }) => ok,
    () => false,
  );

it('lets an invited colleague approve at the shared address, also after a restart', async () => {
  const home = new HookHome();
  home.write('shop/mandate.rules.yaml', withVersion('extends: built-in\nask:\n  - tool: refund\n'));
  const { page, signIn } = await json(home, 'open');
  expect((await follow(signIn)).status).toBe(303);
  expect(await home.mandate(['people', 'invite', 'ada'], { all: true })).toContain('mandate dev --detach --listen');

  const { shared } = await json(home, 'dev', '--detach', '--listen', ANY_PORT);
  const replaced = await json(home, 'people', 'invite', 'ada');
  const { link, role } = await json(home, 'people', 'invite', 'ada');
  expect(await home.mandate(['people', 'invite', 'Ada'], { all: true })).toContain('ada already exists');
  expect(await home.mandate(['people'])).toMatch(/^ada +person/m);
  const env = { MANDATE_URL: shared, MANDATE_TOKEN: link.split('#')[1] };

  expect({ role, link }).toEqual({ role: 'person', link: expect.stringContaining(`${shared}/sign-in#`) });
  expect(await home.mandate(['inbox'], { env, all: true })).toContain('is an invitation');
  expect((await follow(replaced.link)).status).toBe(403);
  const token = fieldOf(await (await follow(link)).text(), 'token');
  expect((await follow(link)).status).toBe(403);

  await home.mandate(['dev', '--stop']);
  expect(await json(home, 'dev', '--detach')).toMatchObject({ page, shared });
  const { key } = await json(home, 'keys', 'create', 'support');
  const refund = async (): Promise<{ id: string; status: string }> => {
    const body = JSON.stringify({ session: 's', tool: 'refund', input: { amount: 5 }, attempt: randomUUID() });
    const headers = { Authorization: `Bearer ${key}` };
    return (await fetch(`${shared}/api/calls`, { method: 'POST', headers, body })).json() as never;
  };
  const { id } = await refund();
  const invitation = await home.mandate(['people', 'invite', 'max'], { all: true });
  expect(invitation).toContain('is not an operator');
  await until('the stand-in', async () => (await json(home, 'inbox', id)).approvers.includes('max'));
  const cookie = cookieOf(await post(`${shared}/sign-in`, { token }));
  const html = await until('the request', async () => {
    const response = await fetch(`${shared}/requests/${id}`, { headers: { cookie } });
    return response.ok && response.text();
  });
  const fields = Object.fromEntries(['form', 'digest', 'decision'].map((name) => [name, fieldOf(html, name)]));
  await post(`${shared}/requests/${id}`, { ...fields, verdict: 'approve' }, cookie);

  expect(await json(home, 'inbox', id)).toMatchObject({ status: 'approved', votes: [{ by: 'ada' }] });
  expect((await refund()).status).toBe('run');
  const pause = await home.mandate(['pause', '--agent', 'support'], {
    env: { ...env, MANDATE_TOKEN: token },
    all: true,
  });
  expect(pause).toContain('Only operators');

  const { authorization = '' } = findRunningHookServer(home.path('data/judge')) ?? {};
  const statusOf = async (origin: string, path: string): Promise<number> =>
    (await fetch(origin + path, { method: 'POST', headers: { authorization }, redirect: 'manual' })).status;
  for (const path of ['/agent-calls', '/mcp', '/mcp/bank', '/%6dcp/bank'])
    expect(await statusOf(shared, path)).toBe(404);
  expect([await statusOf(page, '/agent-calls'), await statusOf(page, '/mcp/bank')]).not.toContain(404);

  const other = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const taken = `127.0.0.1:${(other.address() as AddressInfo).port}`;
  expect(await home.mandate(['dev', '--listen', taken], { all: true })).toContain('will keep using');
  await until('the former address', async () => (await json(home, 'status')).shared === shared);
  expect(await isListening(shared)).toBe(true);
  await home.mandate(['dev', '--no-listen']);
  expect(await isListening(shared)).toBe(false);
  expect(await isListening(page)).toBe(true);
  expect(await home.mandate(['dev', '--listen', taken], { all: true })).toContain('the port is already in use');
  expect(await json(home, 'dev')).not.toHaveProperty('shared');
});

it("names this machine's address in its network, not that of a container", () => {
  const card = (address: string, internal = false) => [{ address, internal, family: 'IPv4' }];
  const interfaces = { lo: card('127.0.0.1', true), docker0: card('198.51.100.1'), wlan0: card('192.0.2.7') };

  expect(findOuterHost('0.0.0.0', interfaces as never)).toBe('192.0.2.7');
  expect(findOuterHost('laptop.example', interfaces as never)).toBe('laptop.example');
});
