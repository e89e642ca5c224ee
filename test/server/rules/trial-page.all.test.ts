import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createApiCaller } from '../../../src/client/api-client.ts';
import { TrialAnswer } from '../../../src/contract/call/trial.ts';
import { getStoreLocation } from '../../../src/config/config.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { createSource, readInto } from '../../../src/rules/source-file.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { PageWorld } from '../../support/page-world.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const approvalRules = MinimumApprovalRules.parse({ 'tool:wire': {}, 'tool:bank/wire': {} });
const agentCalls = { hookSecret: 'secret', user: 'ana' };
const RULES = `approvers: [ana]
allow:
  - { tool: refund, budget: { sum: input.amount, max: 100, per: 24h } }
  - { tool: wire }
  - { tool: notify }
ask:
  - { tool: close, approvers: [ben] }
`;
const PROJECT_RULES = `wait: 1s
allow: [{ run: make, budget: { max: 1, per: 1h } }, { tool: bank/wire }, { tool: bank/note }]
ask: [{ run: make release }]
`;

describeOnSharedDatabases('the Rules page', (useDatabase) => {
  let world: CallWorld;
  let page: PageWorld;
  let project: string;
  let ofProject: string;
  const cookies: Record<string, string> = {};

  const toText = (html: string): string => html.replaceAll(/(?:<[^>]*>|\s)+/g, ' ').trim();
  const read = async (path: string, person = 'gus'): Promise<string> =>
    (await page.get(`/rules/${path}`, cookies[person])).text();

  async function tryOut(fields: Record<string, string>, { path = 'agent?id=support', person = 'gus' } = {}) {
    const form = /name="form" value="([^"]+)"/.exec(await read(path, person))?.[1] ?? '';
    const html = await (await page.send(`/rules/${path}`, { form, ...fields }, cookies[person])).text();
    return toText(/<p class="rule-result".*?<\/p>/s.exec(html)?.[0] ?? html);
  }

  async function pause(tool: string): Promise<void> {
    const order = { by: 'gus', reason: 'an audit', time: new Date().toISOString() };
    const { pauses } = world.mandate.store;
    await pauses.pause({ scope: 'tool', tool }, order);
    onTestFinished(async () => void (await pauses.resume({ scope: 'tool', tool }, order)));
  }

  async function sendHook(command: string): Promise<string> {
    const answer = await fetch(`${world.url}/agent-calls`, {
      method: 'POST',
      headers: { Authorization: 'Bearer secret', 'X-Agent-Client': 'claude' },
      body: JSON.stringify({ session_id: randomUUID(), cwd: project, tool_name: 'Bash', tool_input: { command } }),
    });
    return answer.text();
  }

  beforeAll(async () => {
    world = await CallWorld.start({
      rules: RULES,
      approvalRules,
      env: await useDatabase(),
      server: { agentCalls, operators: [{ id: 'gus' }] },
    });
    const { store, folder } = world.mandate;
    project = join(folder, 'shop');
    const file = join(project, 'mandate.rules.yaml');
    mkdirSync(join(project, '.git'), { recursive: true });
    writeFileSync(file, withVersion(PROJECT_RULES));
    await store.rules.save(readInto(createSource(file, 'project', file), file), { by: null });
    ofProject = `project?id=${encodeURIComponent(file)}`;
    page = new PageWorld(store, { operators: [{ id: 'gus' }], calls: world.calls, approvalRules, agentCalls });
    await page.people('ana', 'ben', 'gus');
    for (const person of ['ben', 'gus']) cookies[person] = await page.signIn(person);
    // This request lets ben see the agent.
    await world.call({ session: 'closing', tool: 'close', input: {} });
  });
  afterAll(() => world.stop());

  it('leaves every table as it was, whether a trial runs or asks', async () => {
    const database = await openDatabase(getStoreLocation(world.mandate.config));
    onTestFinished(() => database.close());
    const form = /name="form" value="([^"]+)"/.exec(await read('agent?id=support'))?.[1] ?? '';
    const readTables = (): Promise<string[]> =>
      database.read(async (db) => {
        // Signing in and the worker's own sweeps write to these.
        const tables = (await db.introspection.getTables()).filter(
          ({ name }) => !/^(sessions|comparisons)$/.test(name),
        );
        const rows = tables.map(async ({ name }) => (await sql`select * from ${sql.table(name)}`.execute(db)).rows);
        return (await Promise.all(rows)).flat().map((row) => JSON.stringify(row));
      });
    const unsent = (): Promise<unknown[]> =>
      database.read((db) => db.selectFrom('notices').select('id').where('toldAt', 'is', null).execute());
    await until('the notification', async () => (await unsent()).length === 0);
    const before = await readTables();

    for (const tool of ['refund', 'wire', 'close'])
      await page.send('/rules/agent?id=support', { form, tool, input: '{"amount": 7341}' }, cookies['gus']);
    expect(await tryOut({ tool: 'refund', input: '{"amount": 100}' })).toMatch(/^Allow/);

    expect((await readTables()).filter((row) => !before.includes(row))).toEqual([]);
  });

  it('says that an approval rule overrules an allow rule, in its line and in a trial', async () => {
    expect(toText(await read('agent?id=support'))).toMatch(/Ask wire Line \d · this rule allows it, but your/);
    expect(await tryOut({ tool: 'wire' })).toMatch(
      /^Ask An approval is required by .* The rules alone would allow it \(line \d\)\. It would go to ana\. Not checked: earlier calls/,
    );
  });

  it('says that a pause holds a tool, in its line and in a trial', async () => {
    await pause('notify');

    expect(toText(await read('agent?id=support'))).toMatch(/Allow notify Line \d · paused right now/);
    expect(await tryOut({ tool: 'notify' })).toMatch(/^Waits Gus paused .*notify: an audit\./);
  });

  it("tells an approver nothing about calls, budgets and standing approvals that they can't see", async () => {
    const tryAll = async (person: string): Promise<string[]> => [
      await tryOut({ tool: 'refund', input: '{"amount": 60}' }, { person }),
      await tryOut({ tool: 'notify', session: 'secret', key: 'order 7' }, { person }),
      await tryOut({ tool: 'archive' }, { person }),
    ];
    const before = await tryAll('ben');

    await world.call({ session: 'secret', tool: 'refund', input: { amount: 90 } });
    await world.call({ session: 'secret', tool: 'notify', input: { to: 'zoe' }, key: 'order 7' });
    const scope = { kinds: ['tool_call'], targets: [{ tool: 'archive' }], agents: ['support'] };
    await grantIn(world.mandate.store, aMandate({}, scope));

    expect(await tryAll('ben')).toEqual(before);
    expect(before[0]).toMatch(/^Allow .* Not checked: budgets/);
    expect(await tryAll('gus')).toEqual([
      expect.stringMatching(/^Ask .*budget/),
      expect.stringMatching(/^Deny Another call with the same key .* Open the earlier call/),
      expect.stringMatching(/^Allow A standing approval/),
    ]);
  });

  it("follows a coding agent's budget and an earlier rejection, as its hook does", async () => {
    const tryCommand = (tool: string): Promise<string> => tryOut({ tool, agent: 'claude' }, { path: ofProject });
    expect(await tryCommand('make')).toMatch(/^Allow/);
    expect(await sendHook('make')).toBe('mandate ');
    expect(await tryCommand('make')).toMatch(/^Ask .*budget/);

    const [, id = ''] = /request ([\w-]+)/.exec(await sendHook('make release')) ?? [];
    await castVote(world.client, id, { verdict: 'reject', by: 'ana', reason: 'not today' });

    await until('the rejection', async () => (await sendHook('make release')).includes('A person rejected'));
    expect(await tryCommand('make release')).toMatch(/^Deny An approver has rejected the same call/);
  });

  it("applies approval rules and pauses to an MCP server's tools", async () => {
    const tryTool = (tool: string): Promise<string> => tryOut({ tool, input: '{}' }, { path: ofProject });
    expect(await tryTool('bank/note')).toMatch(/^Allow/);

    await pause('bank/note');

    expect(await tryTool('bank/wire')).toMatch(/^Ask An approval is required/);
    expect(await tryTool('bank/note')).toMatch(/^Waits/);
    expect(await tryTool('mcp__bank__note')).toMatch(/^Deny Gus paused/);
  });

  it('answers over the API, but not about an agent that the person may not see', async () => {
    const query = { via: 'key', agent: 'support', tool: 'wire', input: {} } as const;
    const ask = async (person: string) =>
      createApiCaller({ url: world.url, token: await tokenFor(world.mandate.store, person) })('tryCall', {}, query);
    await page.people('zoe');

    const answer = await ask('gus');

    expect(TrialAnswer.parse(answer)).toEqual(answer);
    expect(answer).toMatchObject({ outcome: 'asks', approvers: ['ana'] });
    await expect(ask('zoe')).rejects.toMatchObject({ type: 'InvalidInput' });
  });

  it('answers a local trial only with the secret of the hooks', async () => {
    const body = JSON.stringify({ query: { via: 'key', agent: 'support', tool: 'wire', input: {} } });
    const send = (secret: string): Promise<Response> =>
      fetch(`${world.url}/agent-calls/trial`, { method: 'POST', headers: { Authorization: `Bearer ${secret}` }, body });

    expect((await send('wrong')).status).toBe(403);
    expect(await (await send('secret')).json()).toMatchObject({ outcome: 'asks' });
  });
});
