import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { authenticateAuthor } from '../../../src/activities/approval/author.ts';
import { createProof } from '../../../src/activities/approval/decision-proof.ts';
import { OPERATIONS, type Operation } from '../../../src/contract/api.ts';
import { parseAgentKey, type PersonalToken } from '../../../src/policy/approval/token.ts';
import { redactSecrets } from '../../../src/values/secrets.ts';
import { authenticateAgent } from '../../../src/server/api/agent-key.ts';
import { findStartKeyHolder } from '../../../src/server/api/start-key.ts';
import { openStore, type Store } from '../../../src/store/open.ts';
import { PageWorld } from '../../support/page-world.ts';
import { tokenFor } from '../../support/tokens.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';
import { withVersion } from '../../support/with-version.ts';

let cli: Cli;
let store: Store;
beforeAll(async () => {
  cli = await openCli();
  store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
});
afterAll(async () => {
  await store.close();
  await cli.remove();
});

function create(name: string): Promise<{ key: string; url: string; id: string }> {
  return cli.json(['keys', 'create', name, '--label', 'shop']);
}

function authenticate(key: string): Promise<string> {
  return authenticateAgent(`Bearer ${key}`, store).then(
    ({ id }) => id,
    (error: Error & { type: string }) => `${error.type}: ${error.message}`,
  );
}

it('creates, lists and revokes keys, and never shows a secret again', async () => {
  const { key, url, id } = await create('support');
  const { stdout } = await cli.run(['keys', 'create', 'support', '--expires', '30d']);
  const [, second = ''] = /^MANDATE_URL=\S+\nMANDATE_AGENT_KEY=(\S+)\n?$/.exec(stdout) ?? [];
  expect(url).toBe('http://127.0.0.1:8320');
  expect(await authenticate(key)).toBe('support');
  expect(await authenticate(second)).toBe('support');

  await cli.json(['keys', 'revoke', id]);
  // The variables of an agent do not make commands use the API.
  const listed = await cli.json<object[]>(['keys', 'list'], { MANDATE_URL: url, MANDATE_AGENT_KEY: second });
  expect(listed).toMatchObject([
    { id, agent: 'support', label: 'shop', expiresAt: null, state: 'revoked' },
    { expiresAt: expect.any(String), state: 'valid' },
  ]);
  expect(await authenticate(key)).toMatch(/^NotSignedIn: .* was revoked/);
  expect(await cli.json(['keys', 'revoke', 'support'])).toMatchObject({ outcome: 'revoked', keys: [{}] });
  expect(await authenticate(second)).toMatch(/was revoked/);

  const { stdout: ledger } = await cli.run(['ledger', 'export']);
  expect(ledger).toContain(id);
  expect(ledger + JSON.stringify(listed)).not.toContain(key.slice(-43));
  expect(await cli.json(['tokens', 'list'])).toEqual([]);
  expect(redactSecrets(`use ${key} here`)).toBe('use [removed] here');
});

it('creates, lists and revokes a start key, and never calls it an agent', async () => {
  const key = (await cli.run(['keys', 'create', 'helpdesk', '--start-only'])).stdout.trim();
  const { id } = parseAgentKey(key)!;
  await create('clerk');
  expect(await findStartKeyHolder(key, store)).toBe('helpdesk');

  expect(await cli.json(['keys'])).toContainEqual(expect.objectContaining({ id, isStartKey: true, rules: null }));
  const { stdout } = await cli.run(['keys']);
  expect(stdout).toMatch(/helpdesk +start key.*\n.*clerk +agent key/);
  expect(stdout).not.toContain('Rules for helpdesk');
  expect((await cli.run(['people'])).stdout).toMatch(/helpdesk +start key/);
  const agents = (await store.roster.listById({ limit: 100 })).map(({ agent }) => agent);
  expect(agents.includes('clerk')).toBe(true);
  expect(agents.includes('helpdesk')).toBe(false);

  expect((await cli.run(['keys', 'revoke', key])).stdout).toContain(`Revoked start key ${id}`);
  await expect(findStartKeyHolder(key, store)).rejects.toThrow(`Start key ${id} was revoked`);
});

it('rejects a wrong, expired or personal key, and that of a disabled agent', async () => {
  const [{ key }, other] = [await create('billing'), await create('other')];
  const token = await tokenFor(store, 'ana');
  const wrong = ['', 'x', key.slice(0, -1), key.slice(0, 21) + other.key.slice(21), token, `mdk${token.slice(3)}`];
  for (const given of wrong) expect(await authenticate(given)).toMatch(/^NotSignedIn: .*Tell the person/);

  const expired = { ...store, tokens: { ...store.tokens, getAgentKey: expire } };
  await expect(authenticateAgent(`Bearer ${key}`, expired)).rejects.toThrow('expired');
  await store.principals.update('billing', { active: false }, { by: 'ana', time: new Date().toISOString() });
  expect(await authenticate(key)).toContain('mandate people enable billing');
});

async function expire(id: string): ReturnType<Store['tokens']['getAgentKey']> {
  const token = await store.tokens.getAgentKey(id);
  return token && { ...token, expiresAt: '2020-01-01T00:00:00.000Z' };
}

it.each([
  [['create', 'a/b'], 'Usage'],
  [['create', 'x', '--expires', 'soon'], 'Usage'],
  [['create', 'gus'], 'NotAnAgent'],
  [['create', 'gus', '--start-only'], 'NotAnAgent'],
  [['create', 'x', '--start-only', '--rules', 'x.yaml'], 'Usage'],
  [['revoke', 'mdk_mistyped'], 'UnknownKey'],
])('refuses keys %j', async (args, type) => {
  await tokenFor(store, 'gus');
  const { stderr } = await cli.run(['keys', ...args, '--json']);
  expect(JSON.parse(stderr)).toMatchObject({ error: { type } });
  expect(stderr).not.toContain('mdk_');
});

it('lets a key use no operation of people, sign in nowhere, and prove no message', async () => {
  const { key } = await create('curious');
  const parts = parseAgentKey(key) as PersonalToken;
  const asToken = `mdt${key.slice(3)}`;
  const page = new PageWorld(store);
  const ofPeople = Object.values<Operation>(OPERATIONS).filter(({ agents }) => agents === undefined);
  expect(Object.keys(OPERATIONS).length - ofPeople.length).toBe(10);

  for (const given of [key, asToken, createProof(parts, { to: 'api' }, Date.now())]) {
    const headers = { Authorization: `Bearer ${given}` };
    for (const { method, path } of ofPeople) {
      const answer = await page.app.request(`/api${path.replaceAll(/\{\w+\}/g, 'x')}`, { method, headers });
      expect(method).toEqual(method);
      expect(path).toEqual(path);
      expect(answer.status).toBe(401);
    }
    expect((await page.app.request('/', { headers })).headers.get('location')).toMatch(/^\/sign-in/);
    expect((await page.send('/sign-in', { token: given })).status).toBe(403);
  }

  const now = Date.now();
  const proven = { requestId: 'r', decisionId: 'd', verdict: 'approve', digest: 'sha256:0' } as const;
  for (const word of [{ proof: createProof(parts, proven, now) }, { by: 'curious' }]) {
    const claim = { ...word, proven, messageType: 'decision' };
    const times = { createdAtMs: now, arrivedAtMs: now };
    expect(await authenticateAuthor(claim, times, { store, trustNamespace: true })).toMatchObject({
      ok: false,
      message: expect.stringContaining("isn't a person"),
    });
  }
});

it('pauses and shows one tool by its name', async () => {
  await cli.json(['pause', '--tool', 'files/write_file', '--reason', 'test']);

  const { layers } = await cli.json<{ layers: object[] }>(['limits', '--tool', 'tool:files/write_file']);
  expect(layers).toContainEqual(expect.objectContaining({ tool: 'tool:files/write_file', state: 'paused' }));
  expect(await cli.json(['resume', '--tool', 'files/write_file'])).toMatchObject({ outcome: 'accepted' });
  expect((await cli.run(['pause', '--tool', 'tool: '])).exitCode).toBe(2);
});

it('judges a call of a tool by the rules of the server', async () => {
  const env = { MANDATE_RULES: join(cli.folder, 'team.yaml') };
  await writeFile(env.MANDATE_RULES, withVersion('allow: [{ tool: refund, when: input.amount < 9 }]'));
  const judge = async (input: string) => (await cli.run(['judge', '--tool', 'refund', input], { env })).exitCode;

  expect(await judge('{"amount": 1}')).toBe(0);
  expect(await judge('{"amount": 10}')).toBe(3);
  expect(await judge('[1]')).toBe(2);
});
