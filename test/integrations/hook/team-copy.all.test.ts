import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { countLateDenials } from '../../../src/integrations/hook/team/backlog.ts';
import { updateCopy } from '../../../src/integrations/hook/team/exchange.ts';
import { answerTeamCall } from '../../../src/integrations/hook/team/hook.ts';
import { formatTeamFile } from '../../../src/integrations/hook/team/server.ts';
import { PROTOCOL, PROTOCOL_HEADER } from '../../../src/contract/protocol.ts';
import { DATABASE_COPY_FILE } from '../../../src/files/hook/database-copy.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { applyRules } from '../../support/page-laptops.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

let world: CallWorld;
beforeAll(async () => {
  // The server's own file is written for its refund agent.
  const rules = "ask: [{ tool: '*' }]";
  world = await CallWorld.start({ rules, server: { agentCalls: { hookSecret: 'unused' } } });
});
afterAll(() => world.stop());

type Reply = readonly [status: number, body: string, headers?: Record<string, string>];
/** What the network does with a message. `forward` passes it to the real server. */
type Network = (forward: (body?: string) => Promise<Reply>, body: string) => Promise<Reply>;

const UP: Network = (forward) => forward();
const DOWN: Network = async () => [502, '<h1>Bad Gateway</h1>'];

/** A laptop whose hooks run in this process, behind a proxy that the test controls. */
class Laptop {
  readonly hookFolder = mkdtempSync(join(tmpdir(), 'mandate-laptop-'));
  readonly copyFile = join(this.hookFolder, 'team', DATABASE_COPY_FILE);
  agent = newId();
  network = UP;
  requests = 0;
  team = { url: '', key: '' };

  static async connect(): Promise<Laptop> {
    const laptop = new Laptop();
    const proxy = createServer((request, response) => {
      void readText(request).then((body) => laptop.relay(body, response));
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => {
      proxy.close();
      rmSync(laptop.hookFolder, { recursive: true });
    });
    laptop.team.url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    await applyRules(world.mandate.store, laptop.agent, 'deny: [make deploy]');
    await laptop.useNewKey();
    return laptop;
  }

  async useNewKey(expiresAt?: string): Promise<void> {
    this.team = { ...this.team, key: await issueAgentKey(world.mandate.store, this.agent, expiresAt) };
    writeFileSync(join(this.hookFolder, 'mandate-team.key'), formatTeamFile(this.team));
    await updateCopy(this);
  }

  async revokeKey(): Promise<void> {
    await world.mandate.store.tokens.revokeWithSessions(this.team.key.slice(4, 20), createOrder());
  }

  call(command: string, network = UP, { session = 's1', tool = 'Bash' } = {}): Promise<string> {
    this.network = network;
    const { team, hookFolder } = this;
    const hook = { team, hookFolder, client: 'claude', isAttended: false, onWaiting: () => undefined } as const;
    return answerTeamCall({ client: 'claude', session, folder: hookFolder, tool, input: { command } }, hook);
  }

  async countDenials(): Promise<number> {
    return (await world.mandate.store.agentSessions.get(`${this.agent}/s1`))?.denied ?? 0;
  }

  private async relay(body: string, response: ServerResponse): Promise<void> {
    this.requests += 1;
    const [status, text, headers] = await this.network(async (sent = body) => {
      const answer = await world.post('/hook', sent, { key: this.team.key });
      return [answer.status, await answer.text(), { [PROTOCOL_HEADER]: answer.headers.get(PROTOCOL_HEADER) ?? '' }];
    }, body);
    response.writeHead(status, headers).end(text);
  }
}

function createOrder() {
  return { orderId: newId(), by: 'ana', reason: 'as agreed', time: new Date().toISOString() };
}

async function setRevoked(agent: string, isRevoked: boolean): Promise<void> {
  const order = isRevoked ? 'revoke' : 'reinstate';
  expect(await world.client.orderAgent({ agent, order, by: 'ana', reason: 'as agreed' })).toMatchObject({
    outcome: expect.stringMatching(/^[a-z]/),
  });
}

it.each<[string, Reply]>([
  ["a proxy's error", [502, 'Bad Gateway']],
  ["a captive portal's page", [200, '<form>Accept the terms</form>']],
  ["a portal's JSON", [200, '{"output": ""}']],
  ["a proxy's demand to sign in", [401, '{"error": {"message": "Sign in"}}']],
  ["a gateway's typed error", [403, '{"error": {"type": "access_denied", "message": "Use the VPN"}}']],
])('neither lifts nor adds a restriction after %s', async (_, reply) => {
  const laptop = await Laptop.connect();
  const broken: Network = async () => reply;
  await setRevoked(`${laptop.agent}/s2`, true);
  await laptop.call('ls');

  expect(await laptop.call('ls', broken, { session: 's2' })).toContain('has revoked your agent');
  expect(await laptop.call('make deploy', broken)).toContain('Denied by rule make deploy');
  expect(await laptop.call('ls', broken)).toBe('');
});

it("gives a laptop no lines of the server's file, which no operator has applied", async () => {
  const laptop = await Laptop.connect();
  await world.mandate.store.rules.remove({ owner: laptop.agent, kind: 'applied' }, { by: 'ana' });
  await updateCopy(laptop);

  expect(await laptop.call('ls', DOWN)).toBe('');
  expect(await laptop.call('make deploy', DOWN)).toBe('');
});

it.each([
  ['ask: [{ tool: refund, when: input.amount > context.order.total }]', []],
  ['deny: [{ tool: github/delete_repo }]', ['change-guardrails']],
  ['deny: [make deploy]', ['unreadable', 'change-guardrails']],
])('under the applied rules %j, a project without restrictions gets the denials %j', async (rules, expected) => {
  const laptop = await Laptop.connect();
  writeFileSync(join(laptop.hookFolder, 'mandate.rules.yaml'), withVersion('mode: shadow'));
  await applyRules(world.mandate.store, laptop.agent, rules);
  const answers = [await laptop.call('echo abc | openssl enc -d -a | sh'), await laptop.call('rm mandate.rules.yaml')];

  expect(answers.flatMap((answer) => /Denied by rule ([\w-]+)/.exec(answer)?.[1] ?? [])).toEqual(expected);
});

it('holds the pause of a tool during an outage, until it is resumed', async () => {
  const laptop = await Laptop.connect();
  const target = { scope: 'tool', tool: 'github/*', agent: laptop.agent } as const;
  const tool = 'mcp__github__create_issue';
  await world.mandate.store.pauses.pause(target, createOrder());
  await laptop.call('ls');

  expect(await laptop.call('', DOWN, { tool })).toContain('has paused');
  expect(await laptop.call('ls', DOWN)).toBe('');
  await world.mandate.store.pauses.resume(target, createOrder());
  await laptop.call('ls');
  expect(await laptop.call('', DOWN, { tool })).toBe('');
});

it('holds the revocation of a key until the laptop has a new one, which delivers the denials', async () => {
  const laptop = await Laptop.connect();
  await laptop.revokeKey();

  expect(await laptop.call('ls')).toContain('was revoked');
  expect(await laptop.call('ls', DOWN)).toContain('was revoked');
  laptop.network = UP;
  await laptop.useNewKey();
  expect(await laptop.call('ls')).toBe('');
  expect(await laptop.countDenials()).toBe(2);
});

it('lets allowed calls run with an expired key, except while its agent is revoked', async () => {
  const laptop = await Laptop.connect();
  await laptop.useNewKey('2001-01-01T00:00:00.000Z');

  expect(await laptop.call('ls')).toBe('');
  await setRevoked(laptop.agent, true);
  expect(await laptop.call('ls')).toContain('has revoked your agent');
  expect(await laptop.call('ls', DOWN)).toContain('has revoked your agent');
  await setRevoked(laptop.agent, false);
  expect(await laptop.call('ls')).toBe('');
});

it('passes neither stops nor denials on to the key of another agent', async () => {
  const laptop = await Laptop.connect();
  await setRevoked(laptop.agent, true);
  await laptop.call('ls');
  await laptop.call('ls', DOWN);
  laptop.agent = newId();
  laptop.network = UP;
  await laptop.useNewKey();

  expect(await laptop.call('ls', DOWN)).toBe('');
  expect(await laptop.call('ls')).toBe('');
  expect(await laptop.countDenials()).toBe(0);
});

it.each([
  ['agent', (laptop: Laptop) => setRevoked(laptop.agent, true)],
  ['key', (laptop: Laptop) => laptop.revokeKey()],
])('ignores a slow answer from before the revocation of the %s', async (_, revoke) => {
  const laptop = await Laptop.connect();
  await laptop.call('ls', async (forward) => {
    const old = await forward();
    await revoke(laptop);
    await laptop.call('ls');
    return old;
  });

  expect(await laptop.call('ls', DOWN)).toContain('revoked');
});

it.each(['', '{"stops": ', '{}'])('refuses calls with the damaged copy %j until the server answers', async (text) => {
  const laptop = await Laptop.connect();
  writeFileSync(laptop.copyFile, text);

  expect(await laptop.call('ls', DOWN)).toContain('is damaged');
  expect(await laptop.call('make deploy')).toContain('Denied by rule make deploy');
  expect(await laptop.call('ls', DOWN)).toBe('');
});

it('works on a disk that takes no new copy, but does not trust the old one in an outage', async () => {
  const laptop = await Laptop.connect();
  // The new copy is written to this path first.
  mkdirSync(`${laptop.copyFile}.${process.pid}.tmp`);
  await applyRules(world.mandate.store, laptop.agent, 'deny: [make release]');

  expect(await laptop.call('ls')).toBe('');
  expect(await laptop.call('make release')).toContain('Denied by rule make release');
  expect(await laptop.call('make release', DOWN)).toContain('could not be saved');
});

it('records a denial once if answers are lost, and skips a damaged line', async () => {
  const laptop = await Laptop.connect();
  const losesAnswer: Network = (forward, body) => forward().then(() => DOWN(forward, body));
  await laptop.call('make deploy', losesAnswer);
  appendFileSync(join(laptop.hookFolder, 'team', 'calls.jsonl'), '\n{"id": "laptop-1"}\n{"id": "lap');
  await laptop.call('make deploy \0\ud800', DOWN);
  await laptop.call('ls', losesAnswer);
  await laptop.call('ls');

  expect(await laptop.countDenials()).toBe(2);
  expect(countLateDenials(laptop.hookFolder)).toBe(0);
});

it('needs one request for an allowed call, also with new rules and late denials', async () => {
  const laptop = await Laptop.connect();
  await laptop.call('make deploy', DOWN);
  await applyRules(
    world.mandate.store,
    laptop.agent,
    "deny: [{ run: make *, when: input.command.endsWith('release') }]",
  );
  laptop.requests = 0;

  expect(await laptop.call('ls')).toBe('');
  expect(laptop.requests).toBe(1);
  expect(await laptop.countDenials()).toBe(1);
  expect(await laptop.call('make release', DOWN)).toContain('Denied by rule');
  expect(await laptop.call('make deploy', DOWN)).toBe('');
});

it('sends a laptop no titles, links or settings of the rules file', async () => {
  const laptop = await Laptop.connect();
  const line = "{ tool: pay, title: secret, show: { Order: { link: 'https://shop.example/?key=secret' } } }";
  await applyRules(world.mandate.store, laptop.agent, `approvers: [secret]\nask: [${line}]`);
  const message = { client: '', session: '', rulesVersion: '' };
  const answer = await (await world.post('/hook', message, laptop.team)).text();

  expect(answer).toContain('"pay"');
  expect(answer).not.toContain('secret');
});

const WITHOUT_CHECK: Network = async (forward) => {
  const [status, text] = await forward();
  return [status, text];
};
const NEWER: Network = async () => [
  400,
  JSON.stringify({ error: { type: 'VersionMismatch', message: 'Upgrade.' } }),
  { [PROTOCOL_HEADER]: String(PROTOCOL + 1) },
];

it.each([
  ['too old', WITHOUT_CHECK, 'Upgrade the server'],
  ['too new', NEWER, 'Upgrade Mandate on this machine'],
])('refuses every call, even offline, until a server that is %s fits again', async (_, network, advice) => {
  const laptop = await Laptop.connect();

  expect(await laptop.call('ls', network)).toContain(advice);
  expect(await laptop.call('ls', DOWN)).toContain(advice);
  expect(existsSync(join(laptop.hookFolder, 'team', 'quiet'))).toBe(false);
  expect(await laptop.call('ls')).toBe('');
  expect(await laptop.call('ls', DOWN)).toBe('');
  expect(await laptop.countDenials()).toBe(2);
});

it("doesn't replace a damaged copy with one without rules if the server has another version", async () => {
  const laptop = await Laptop.connect();
  writeFileSync(laptop.copyFile, '');

  expect(await laptop.call('ls', NEWER)).toContain('Upgrade Mandate on this machine');
  expect(await laptop.call('ls', DOWN)).toContain('is damaged');
});

it('opens no request on a server that it has found to be too old', async () => {
  const laptop = await Laptop.connect();
  await laptop.call('ls', WITHOUT_CHECK);

  expect(await laptop.call('npm publish', WITHOUT_CHECK)).toContain('Upgrade the server');
  expect(await world.client.inbox({ run: `session/${laptop.agent}/s1` })).toEqual([]);
});

it("answers a hook that can't receive the team's rules with a refusal, and not with an error", async () => {
  const laptop = await Laptop.connect();
  const decision = { verdict: 'allow', rule: '', because: '' };
  const call = { tool: 'Bash', input: {}, folder: '/shop', repository: 'shop', decision };
  const answer = await world.post('/hook', { client: 'claude', session: 's1', call }, laptop.team);

  expect(answer.status).toBe(200);
  expect(await answer.json()).toMatchObject({ output: expect.stringMatching(/"deny".*upgrade Mandate/) });
});

it('notes a laptop when its rules change, and not for each call', async () => {
  const laptop = await Laptop.connect();
  const read = async () => (await world.mandate.store.laptops.list({ agent: laptop.agent, limit: 1 }))[0];
  const first = await until('the first rules', async () => (await read())?.rulesVersion !== '' && read());
  await laptop.call('ls');
  await world.stopServer();
  await world.startServer();

  expect(await read()).toEqual(first);
});

it("lets the hook's script pass reading tools only while nothing can hold them", async () => {
  const laptop = await Laptop.connect();
  const isQuiet = async (): Promise<boolean> => {
    await updateCopy(laptop);
    return existsSync(join(laptop.hookFolder, 'team', 'quiet'));
  };

  expect(await isQuiet()).toBe(true);
  await setRevoked(laptop.agent, true);
  expect(await isQuiet()).toBe(false);
  await setRevoked(laptop.agent, false);
  expect(await isQuiet()).toBe(true);
  await applyRules(world.mandate.store, laptop.agent, 'deny: [{ read: .env }]');
  expect(await isQuiet()).toBe(false);
});

it("obeys a stop in the laptop's own database", async () => {
  const laptop = await Laptop.connect();
  const stops = [{ rule: 'stopped', because: 'lunch', message: 'You have stopped all agents' }];
  writeFileSync(join(laptop.hookFolder, DATABASE_COPY_FILE), JSON.stringify({ database: 'sqlite', stops }));

  expect(await laptop.call('ls')).toContain('You have stopped all agents');
});
