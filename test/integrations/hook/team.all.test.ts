import { spawnSync } from 'node:child_process';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { InboxRow } from '../../../src/contract/approval/inbox-row.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { runHosted } from '../../cli/support/hosts.ts';
import { HookHome } from './hook-home.ts';
import { withVersion } from '../../support/with-version.ts';

const SETTINGS = 'home/.claude/settings.json';

let team: CallWorld;
beforeAll(async () => {
  const rules = 'approvers: [ana]\nask:\n  - { run: cargo publish, approvers: [bo] }\n';
  team = await CallWorld.start({ rules, server: { agentCalls: { hookSecret: 'unused' } } });
});
afterAll(() => team.stop());

/** Returns a laptop whose hooks ask the team. Its own rules name an approver whom the team does not. */
async function connect(agent: string, rules = ''): Promise<HookHome & { readonly key: string }> {
  const laptop = new HookHome('.claude');
  const key = await issueAgentKey(team.mandate.store, agent);
  laptop.write('shop/mandate.rules.yaml', withVersion(`extends: built-in\napprovers: [me]\n${rules}`));
  await laptop.mandate(['init', '--yes'], { env: { MANDATE_URL: `${team.url}/`, MANDATE_AGENT_KEY: key } });
  return Object.assign(laptop, { key });
}

function findRequests(command: string, count = 1): Promise<InboxRow[]> {
  return until(`a request about ${command}`, async () => {
    const found = (await team.client.inbox()).filter(({ title }) => title === command);
    return found.length === count && found;
  });
}

async function findRequestId(command: string): Promise<string> {
  const [request] = await findRequests(command);
  return request?.requestId ?? '';
}

async function decide(command: string, by: string, verdict: 'approve' | 'reject' = 'approve'): Promise<void> {
  await castVote(team.client, await findRequestId(command), { by, verdict, reason: 'as agreed' });
}

async function tryToApprove(command: string, by: string): Promise<string> {
  return (await team.client.decide(await findRequestId(command), { by, verdict: 'approve' })).outcome;
}

it("asks the team's approvers, and records calls in the team's ledger", async () => {
  const laptop = await connect('ana-laptop');
  expect(statSync(laptop.path('data/judge/mandate-team.key')).mode & 0o077).toBe(0);
  expect(spawnSync('grep', ['-rq', laptop.key, laptop.project, laptop.path('home')]).status).toBe(1);
  expect(await laptop.mandate(['status'])).toContain(`connected to ${team.url} as ana-laptop`);

  expect(await laptop.call('ls')).toBe('');
  expect(await laptop.call('git commit --no-verify -m x')).toContain('Denied by rule skip-checks');
  const startMs = Date.now();
  const approved = laptop.call('npm publish');
  expect(await findRequests('npm publish')).toMatchObject([{ repository: 'shop' }]);
  // The hook asks again after less than a minute, and waits for five.
  const waitsUntil = await until('the wait', async () => (await findRequests('npm publish'))[0]?.waitsUntil);
  expect(Date.parse(waitsUntil)).toBeGreaterThanOrEqual(startMs + 299_000);
  expect(await tryToApprove('npm publish', 'me')).toBe('NotAnApprover');
  await team.stopServer();
  await team.startServer();
  await decide('npm publish', 'ana');
  expect(await approved).toBe('');

  const rejected = laptop.call('cargo publish');
  expect(await tryToApprove('cargo publish', 'ana')).toBe('NotAnApprover');
  await decide('cargo publish', 'bo', 'reject');
  expect(await rejected).toContain('as agreed');

  await laptop.runHook(SETTINGS, 'SessionEnd', {
    hook_event_name: 'SessionEnd',
    session_id: 's1',
    cwd: laptop.project,
  });
  const session = await team.mandate.store.agentSessions.get('ana-laptop/s1');
  expect(session).toMatchObject({ allowed: 1, denied: 1, asked: 2, approved: 1, endedAt: expect.any(String) });
  expect(laptop.read('data/mandate.db')).toBeUndefined();
});

it('keeps an approval for the laptop that has asked, and reports it at the end of the turn', async () => {
  const [first, second] = [await connect('first', 'wait: 1s'), await connect('second', 'wait: 1s')];
  const call = (laptop: HookHome): Promise<string> =>
    laptop.runHook(SETTINGS, 'PreToolUse', first.message('yarn publish'));

  expect(await call(first)).toContain(`decide at ${team.url}/requests/`);
  const turnEnd = first.runHook(SETTINGS, 'Stop', { hook_event_name: 'Stop', session_id: 's1', cwd: first.project });
  await decide('yarn publish', 'ana');

  expect(await turnEnd).toContain('Make exactly the same call again');
  expect(await call(second)).toContain('Waiting for approval');
  expect(await call(first)).toBe('');
  expect(await call(first)).toContain('Waiting for approval');
});

it("applies the budget of a laptop's line", async () => {
  const rules =
    'wait: 1s\nallow:\n  - { run: ./mail.sh, when: input.command.size() < 99, budget: { max: 1, per: 1h } }';
  const laptop = await connect('thrifty', rules);

  expect(await laptop.call('./mail.sh a')).toBe('');
  expect(await laptop.call('./mail.sh b')).toContain('Waiting for approval');
});

it("obeys the team's global stop", async () => {
  const laptop = await connect('stopped');
  const { globalStops } = team.mandate.store;
  const order = { by: 'olga', reason: 'test', time: new Date().toISOString() };
  await globalStops.stopEverything({ ...order, orderId: newId() });
  onTestFinished(async () => {
    for (let step = 0; step < 3; step += 1) await globalStops.resumeNextStep({ ...order, orderId: newId() });
  });

  // No call has brought the stop to the laptop yet.
  expect(await laptop.mandate(['status'])).toContain('has stopped all agents');
  expect((await laptop.doctor())['team']).toMatch(/^warn: .*stop or pause/);
  expect(await laptop.call('npm publish --tag stop')).toContain('has stopped all agents');
  expect(await laptop.call('ls')).toContain('has stopped all agents');
});

it('lets no asked call run while the server is down, or after its key was revoked', async () => {
  const laptop = await connect('revoked');
  await team.stopServer();
  const answers = [await laptop.call('npm publish'), await laptop.call('ls')];
  await team.startServer();
  expect(answers).toEqual([expect.stringMatching(/"deny".*cannot be reached \(ECONNREFUSED\)/), '']);

  await team.mandate.store.tokens.revokeWithSessions(laptop.key.slice(4, 20), {
    by: 'ana',
    time: new Date().toISOString(),
  });
  expect(await laptop.call('npm publish')).toMatch(/"deny".*was revoked/);
  expect(await laptop.call('ls')).toMatch(/"deny".*was revoked/);
  expect((await laptop.doctor())['team']).toMatch(/^fail: .*was revoked/);
  const env = { MANDATE_URL: team.url, MANDATE_AGENT_KEY: laptop.key };
  expect(await laptop.init([], { env, all: true })).toContain('Nothing was changed');

  await laptop.init(['--no-team']);
  expect(laptop.read('data/judge/mandate-team.key')).toBeUndefined();
  expect(await laptop.call('ls')).toBe('');
  // The team never got these denials, so the laptop's own ledger does.
  const sessions: unknown = JSON.parse(await laptop.mandate(['runs', '--sessions', '--json']));
  expect(sessions).toContainEqual(expect.objectContaining({ sessionId: 'claude/s1', denied: 3 }));
});

/** Runs a command of an operator on the team's server. */
async function operate(...args: readonly string[]): Promise<string> {
  const { folder } = team.mandate;
  const { exitCode, stderr } = await runHosted(
    [...args, '--as', 'ana'],
    { HOME: folder, MANDATE_DATA: folder },
    folder,
  );
  expect({ exitCode, stderr }).toMatchObject({ exitCode: 0 });
  return stderr;
}

function apply(text: string, ...options: readonly string[]): Promise<string> {
  writeFileSync(join(team.mandate.folder, 'team.yaml'), withVersion(text));
  return operate('apply', 'team.yaml', ...options);
}

function readFile(laptop: HookHome, name: string): Promise<string> {
  const call = { tool_name: 'Read', tool_input: { file_path: join(laptop.project, name) } };
  return laptop.runHook(SETTINGS, 'PreToolUse', { ...laptop.message(''), ...call });
}

async function listDenials(sessionId: string): Promise<{ call: string; rule: string; time: string }[]> {
  const { calls } = await team.client.agentSession(sessionId);
  return calls.filter(({ result }) => result === 'denied');
}

it('takes three laptops through apply, an outage and a revocation', async () => {
  const ana = await connect('ana-pc', 'allow: [make deploy]\ndeny: [make clean]');
  const bo = await connect('bo-pc', 'mode: shadow');
  const cy = await connect('cy-pc');
  onTestFinished(async () => void (await operate('apply', '--undo')));
  // Its first call lets the hook's script pass reading tools by itself from then on.
  expect(await cy.call('make deploy')).toBe('');

  expect(await apply("ask: [{ tool: '*' }]", '--dry-run')).toContain('team.yaml:1: this rule also applies on laptops');
  await apply('# the password is hunter2\nallow: [make clean]\ndeny: [make deploy, { read: customers.csv }]\n');
  expect(await ana.call('make deploy')).toContain("Denied by rule make deploy: on your team's server");
  expect(await ana.call('make clean')).toContain('Denied by rule make clean');
  expect(await ana.mandate(['judge', 'make deploy'])).toContain("Denied by rule make deploy: on your team's server");
  expect(await ana.mandate(['rules'])).toContain('deny read: customers.csv');
  expect(await bo.call('ls')).toBe('');
  expect(await readFile(cy, 'README.md')).toBe('');
  await until('the update in the background', () => cy.read('data/judge/team/stops.json')?.includes('customers.csv'));
  expect(await readFile(cy, 'customers.csv')).toContain('Denied by rule customers.csv');
  expect(ana.read('data/judge/team/stops.json')).not.toContain('hunter2');

  await team.client.orderAgent({ agent: 'cy-pc', order: 'revoke', by: 'ana', reason: 'stolen' });
  expect(await cy.call('ls')).toContain('has revoked your agent cy-pc: stolen');
  expect(await ana.call('ls')).toBe('');
  expect(ana.read('data/judge/team/stops.json')).not.toContain('stolen');

  await team.stopServer();
  const outageBegan = new Date().toISOString();
  const commands = ['make deploy # ask: please', `rm -r ${bo.path('data/judge/team')}`, 'ls'];
  const [deployed, removed, listed] = await Promise.all(commands.map((command) => bo.call(command)));
  const read = await readFile(cy, 'README.md');
  const status = await bo.mandate(['status']);
  const outageEnded = new Date().toISOString();
  await team.startServer();
  expect(deployed).toContain('Denied by rule make deploy');
  expect(removed).toContain('Denied by rule change-guardrails');
  expect(listed).toBe('');
  expect(read).toContain('has revoked your agent cy-pc');
  expect(status).toContain('2 denied calls waiting to be sent');
  expect(status).not.toContain('only recorded');

  await apply('deny: [make release]\n');
  expect(await Promise.all([bo.call('make deploy'), bo.call('ls')])).toEqual(['', '']);
  const late = await listDenials('bo-pc/s1');
  expect(late.map(({ rule }) => rule).toSorted()).toEqual(['change-guardrails', 'make deploy']);
  expect(late.every(({ time }) => time > outageBegan && time < outageEnded)).toBe(true);
  expect(bo.read('data/judge/team/calls.jsonl')).toBeUndefined();

  await team.client.orderAgent({ agent: 'cy-pc', order: 'reinstate', by: 'ana', reason: 'found' });
  expect(await readFile(cy, 'customers.csv')).toBe('');
});

it("asks a line's approvers about a command that only the laptop can see in a script", async () => {
  const laptop = await connect('scripted', 'wait: 1s');
  await apply('ask: [{ run: cargo publish, approvers: [bo] }]', '--agent', 'scripted');
  laptop.write('shop/ship.sh', 'cargo publish\n');

  expect(await laptop.call('sh ship.sh')).toContain('Waiting for approval');
  expect(await tryToApprove('sh ship.sh', 'ana')).toBe('NotAnApprover');
  await decide('sh ship.sh', 'bo');
  const attended = { ...laptop.message('sh ship.sh'), permission_mode: 'default' };
  const env = { CLAUDE_CODE_SESSION_ATTENDED: '1' };
  expect(await laptop.runHook(SETTINGS, 'PreToolUse', attended, { env })).toContain('"permissionDecision":"allow"');
});

it("names the team's page in commands that find no database on a laptop", async () => {
  const laptop = await connect('curious');
  laptop.write('shop/.mcp.json', JSON.stringify({ mcpServers: { files: { command: 'true' } } }));
  const commands = [
    ['inbox'],
    ['approve', '3Vw9hX2b'],
    ['stop-all', '--reason', 'x'],
    ['backup', 'copy'],
    ['mcp', 'wrap'],
  ];

  expect(await laptop.mandate(['status'])).toMatch(new RegExp(`team web UI +${team.url}`));
  for (const args of commands) expect(await laptop.mandate(args, { all: true })).toContain(team.url);
  expect(laptop.read('data/mandate.db')).toBeUndefined();
  expect(laptop.read('shop/.mcp.json')).not.toContain('mandate');
  // Servers that were wrapped before the laptop joined need this file to start their Mandate.
  expect(laptop.read('data/judge/start.json')).toBeDefined();
});

it('keeps the restrictions of a project for a session that has started above it', async () => {
  const laptop = await connect('dora-laptop', 'ask: [{ run: make mail, approvers: [bo] }]\n');
  const message = { ...laptop.message('make -C shop mail'), cwd: laptop.root };
  const answer = laptop.runHook(SETTINGS, 'PreToolUse', message, { cwd: '.' });

  expect(await findRequests('make -C shop mail')).toMatchObject([{ repository: 'shop' }]);
  expect(await tryToApprove('make -C shop mail', 'ana')).toBe('NotAnApprover');
  await decide('make -C shop mail', 'bo');
  expect(await answer).not.toContain('deny');
});
