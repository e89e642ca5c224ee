import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { built, temporalSettings } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';
import { withVersion } from '../../support/with-version.ts';

const rules = (limit: number, fact = 'status'): string => `deny:
  - { tool: refund, when: input.amount > ${limit} }
  - { tool: refund, when: 'context.order.${fact} == "shipped"' }
allow:
  - { tool: refund, budget: { max: 100, per: 1d } }
`;

let root: string;
let team: Record<string, string>;

function mandate(args: readonly string[], settings: Record<string, string> = temporalSettings()) {
  const env = { PATH: process.env['PATH'], HOME: root, MANDATE_DATA: join(root, 'data'), NO_COLOR: '1' };
  return runHosted(args, { ...env, ...settings }, join(root, 'shop'));
}

async function json(args: readonly string[], settings?: Record<string, string>) {
  const { stdout, stderr } = await mandate([...args, '--json'], settings);
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

const write = (text: string, name = 'mandate.rules.yaml'): void =>
  writeFileSync(join(root, 'shop', name), withVersion(text));

beforeAll(async () => {
  await built();
  root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-past-')));
  mkdirSync(join(root, 'shop'));
  write(rules(50));
  const { page } = await json(['dev', '--detach']);
  const { key } = await json(['keys', 'create', 'support']);
  const send = async (path: string, amount: number, more = {}): Promise<void> => {
    const call = { session: randomUUID(), tool: 'refund', input: { amount }, context: { order: { status: 'new' } } };
    const response = await fetch(`${page}/api${path}`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${key}` },
      body: JSON.stringify({ ...call, ...more, attempt: randomUUID() }),
    });
    if (!response.ok) throw new Error(await response.text());
  };
  for (const amount of [10, 60, 70]) await send('/calls', amount);
  await send('/calls/watched', 900, { outcome: 'happened' });
  await json(['people', 'add', 'ana']);
  const { token } = await json(['tokens', 'create', 'ana']);
  team = { MANDATE_URL: page, MANDATE_TOKEN: token, MANDATE_DATA: join(root, 'empty') };
});
afterAll(async () => {
  await mandate(['dev', '--stop']);
  rmSync(root, { recursive: true });
});

it('judges a call with facts, and names the facts that it lacks', async () => {
  const call = ['judge', '--tool', 'refund', '{"amount": 5}'];

  expect(await json([...call, '--context', '{"order": {"status": "new"}}'])).toMatchObject({ verdict: 'allow' });
  expect((await mandate(call)).stdout).toMatch(/Denied.*context\.order\.status\. Pass them with: --context/s);
  expect(await mandate([...call, '--context', '[]'])).toMatchObject({ exitCode: 2, stdout: '' });
});

it("gives the running server's answer, locally and over the API", async () => {
  const call = ['judge', '--tool', 'refund', '{"amount": 5}', '--context', '{"order": {"status": "new"}}'];
  await json(['pause', '--tool', 'refund', '--reason', 'an audit']);
  onTestFinished(async () => void (await json(['resume', '--tool', 'refund'])));

  expect(await mandate(call)).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/^Waits: .*an audit/) });
  expect(await json([...call, '--agent', 'support'], team)).toMatchObject({ outcome: 'waits', rulesVerdict: 'allow' });
  expect(await mandate([...call, '--rules', 'mandate.rules.yaml'])).toMatchObject({ exitCode: 0 });
});

it('lets a command with a budget run if the server has room for it', async () => {
  mkdirSync(join(root, 'tools', '.git'), { recursive: true });
  writeFileSync(
    join(root, 'tools', 'mandate.rules.yaml'),
    withVersion('allow: [{ run: make, budget: { max: 3, per: 1h } }]'),
  );
  const judge = (data: string) =>
    runHosted(['judge', 'make'], { HOME: root, MANDATE_DATA: join(root, data) }, join(root, 'tools'));

  expect(await judge('data')).toMatchObject({ exitCode: 0 });
  expect(await judge('empty')).toMatchObject({ exitCode: 3, stdout: expect.stringContaining('Not checked: pauses') });
});

it('lists no change for unchanged rules, and what they do with watched calls', async () => {
  const { stdout } = await mandate(['judge', '--past', '14d']);

  expect(stdout).toContain('Of 4 tool calls in the last 14 days, no verdict would change.');
  expect(stdout).toContain('Of 1 watched call, the rules would allow 0, deny 1');
});

it('reports the sessions of all projects or of one, and creates no data folder', async () => {
  const [home, blog] = [join(root, 'new-user'), join(root, 'blog')];
  const fresh = { HOME: home, MANDATE_DATA: join(home, 'data') };
  const past = ['judge', '--past', '30d'];
  expect((await mandate(past, fresh)).stdout).toMatch(/^No coding agent sessions.*Claude Code.*mandate init$/s);

  const content = [{ type: 'tool_use', id: 'c1', name: 'Bash', input: { command: 'npm publish' } }];
  mkdirSync(join(home, '.claude/projects/blog'), { recursive: true });
  writeFileSync(join(home, '.claude/projects/blog/1.jsonl'), JSON.stringify({ cwd: blog, message: { content } }));

  expect(await json(past, fresh)).toMatchObject({ asked: 1, stopped: [{ project: blog }] });
  expect(await json([...past, '--project', blog], fresh)).toMatchObject({ calls: 1 });
  expect(await json([...past, '--project', '.'], fresh)).toMatchObject({ calls: 0 });
  expect(await json([...past, '--rules', 'mandate.rules.yaml'], fresh)).toMatchObject({ calls: 0 });
  expect(existsSync(fresh.MANDATE_DATA)).toBe(false);
});

it('lists what another file would change, also over the API and before apply', async () => {
  write(rules(100), 'generous.yaml');
  const past = ['judge', '--past', '14d', '--rules', 'generous.yaml', '--agent', 'support'];
  const { recorded } = await json(past);

  expect(recorded.changes).toMatchObject([
    { count: 2, before: 'deny', verdict: 'allow', example: 'refund(amount: 60)' },
  ]);
  expect((await json(past, team)).recorded).toEqual(recorded);
  expect((await mandate(['apply', 'generous.yaml', '--dry-run'], team)).stdout).toContain('2 deny → allow');
});

it('judges a call at another time, and says why each line counts', async () => {
  const friday = 'when: now.getDayOfWeek("Europe/Berlin") == 5';
  write(
    `version: 2\nallow: [make, { tool: pay }]\ndeny: [{ run: make, ${friday} }, { tool: pay, ${friday} }]`,
    'week.yaml',
  );

  for (const call of [['make'], ['--tool', 'pay', '{}']]) {
    const judge = (time: string) => mandate(['judge', ...call, '--rules', 'week.yaml', '--at', time]);
    expect(await judge('2021-01-07T22:30Z')).toMatchObject({ exitCode: 0 });
    expect(await judge('2021-01-07T23:30Z')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/line 2, allow .*deny\s+always\s+wins/s),
    });
    expect(await judge('2021-02-30T12:00Z')).toMatchObject({ exitCode: 2, stdout: '' });
  }
});

it('counts calls without a fact apart, and warns of its spelling', async () => {
  write(rules(50, 'stauts'), 'misspelt.yaml');

  expect(await json(['apply', 'misspelt.yaml', '--dry-run'])).toMatchObject({
    recorded: { changes: [], lacking: [{ count: 4, fact: 'context.order.stauts' }] },
    warnings: [expect.stringContaining('did you mean context.order.status?')],
  });
});

it('tries the edited file of a team whose earlier version is applied', async () => {
  await json(['apply', 'mandate.rules.yaml'], team);
  write(rules(5));

  expect((await mandate(['judge', '--past', '1d'], team)).stdout).toContain('1 allow → deny');
});

it('says which watched calls would stop whatever the rules allow, and that a pause does not hold them', async () => {
  write(rules(50));
  const { key } = await json(['keys', 'create', 'billing']);
  const call = { session: 's1', tool: 'refund', input: { amount: 5 }, outcome: 'happened' };
  const facts = { context: { order: { status: 'new' } } };
  for (const more of [facts, facts, { input: { amount: 6 }, contextFailed: true }]) {
    await fetch(`${team['MANDATE_URL']}/api/calls/watched`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${key}` },
      body: JSON.stringify({ ...call, ...more, attempt: randomUUID() }),
    });
  }

  expect((await mandate(['judge', '--past', '14d', '--agent', 'billing'])).stdout).toMatch(
    /Of 3 watched calls, the rules would allow 1, .*2 of them would not run.* 1 repeated.* 1 failed/s,
  );
  expect((await mandate(['pause', '--agent', 'billing'])).stderr).toContain('calls from billing still run');
  expect((await mandate(['pause', '--agent', 'other'])).stderr).not.toContain('still run,');
});

it('says first that a raised limit would allow a rejected call, also over the API and before apply', async () => {
  const upTo = (limit: number): string => `approvers: [ana]\nallow: [{ tool: credit, when: input.amount <= ${limit} }]`;
  write(upTo(50), 'low.yaml');
  write(upTo(100), 'high.yaml');
  const { key } = await json(['keys', 'create', 'credits']);
  await json(['apply', 'low.yaml', '--agent', 'credits'], team);
  const response = await fetch(`${team['MANDATE_URL']}/api/calls`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${key}` },
    body: JSON.stringify({ session: 's1', tool: 'credit', input: { amount: 80 }, attempt: randomUUID() }),
  });
  const { id } = (await response.json()) as { id: string };
  await json(['reject', id, '--reason', 'paid twice'], team);
  const past = ['judge', '--past', '1d', '--rules', 'high.yaml', '--agent', 'credits'];
  const apply = ['apply', 'high.yaml', '--agent', 'credits'];
  const first = /^These rules would allow 1 call that approvers rejected\..*amount: 80.*"paid twice".*1 ask → allow/s;
  const overruled = [{ count: 1, answer: 'rejected', examples: [{ requestId: id, by: 'ana', reason: 'paid twice' }] }];

  expect((await mandate(past)).stdout).toMatch(first);
  expect(await json(past, team)).toMatchObject({ overruled, recorded: { overruled } });
  expect(await json([...apply, '--dry-run'])).toMatchObject({ recorded: { overruled } });
  expect((await mandate(apply, team)).stdout).toMatch(first);
});
