import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { InboxRow } from '../../../src/contract/approval/inbox-row.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { HookHome } from './hook-home.ts';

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
  laptop.write('shop/mandate.rules.yaml', `extends: built-in\napprovers: [me]\n${rules}`);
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
  expect(await laptop.mandate(['status'])).toContain(`hooks ask through ${team.url} as ana-laptop`);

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

  await laptop.runHook(SETTINGS, 'SessionEnd', { hook_event_name: 'SessionEnd', session_id: 's1' });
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
  expect((await laptop.doctor())['team']).toMatch(/^fail: .*was revoked/);
  const env = { MANDATE_URL: team.url, MANDATE_AGENT_KEY: laptop.key };
  expect(await laptop.init([], { env, all: true })).toContain('Nothing was changed');

  await laptop.init(['--no-team']);
  expect(laptop.read('data/judge/mandate-team.key')).toBeUndefined();
});
