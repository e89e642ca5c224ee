import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createSource, readInto } from '../../../src/rules/source-file.ts';
import { readPastCalls } from '../../../src/rules/view.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const LINES = `deny:
  - { tool: refund, when: context.order.user != "zoe", because: not her <i>order</i> }
allow:
  - { tool: refund, when: input.amount <= 100, budget: { sum: input.amount, max: 500, per: 24h } }
`;
const RULES = `approvers: [ana]\n${LINES}`;
const ZOE = { order: { user: 'zoe' } };

const textOf = (html: string): string =>
  html
    .replace(/^.*<main/s, '<')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll(/\s+/g, ' ');

describeOnSharedDatabases('after a day of calls', (useDatabase) => {
  let world: CallWorld;
  let page: PageWorld;
  let cookie: string;
  let operator: string;
  let file: string;
  const read = async (path: string, as = cookie): Promise<string> => (await page.get(path, as)).text();
  const rowsOf = async (query: string): Promise<string[]> =>
    Array.from((await read(`/ledger?${query}`)).matchAll(/<span class="entry-text">(.*?)<time/g), ([, text = '']) =>
      textOf(text).trim(),
    );

  async function apply(text: string, reason: string): Promise<void> {
    writeFileSync(file, withVersion(text));
    world.writeRules(text);
    await world.mandate.store.rules.save(readInto(createSource('support', 'applied', file), file), {
      by: 'ana',
      reason,
    });
  }

  async function refund(order: string, amount: number, context = ZOE): Promise<string> {
    const attempt = randomUUID();
    const answer = await world.call({ session: order, tool: 'refund', input: { order, amount }, context, attempt });
    if (answer.status === 'run') await world.report(answer.id, { attempt, outcome: 'happened' });
    return answer.id ?? '';
  }

  beforeAll(async () => {
    world = await CallWorld.start({
      env: await useDatabase(),
      server: { agentCalls: { hookSecret: 'secret', user: 'ana' } },
    });
    file = join(world.mandate.folder, 'applied.yaml');
    page = new PageWorld(world.mandate.store, { operators: [{ id: 'gus' }], auditors: [{ id: 'ben' }] });
    await page.people('ana', 'ben', 'gus');
    operator = await page.signIn('gus');
    cookie = await page.signIn('ben');
    await apply(RULES, 'first');
    await refund('Order-A-1', 40);
    await refund('Order-A-2', 40, { order: { user: 'eve' } });
    await apply(`approvers: [ana]\n# moved\n${LINES}`, 'a comment');
    await refund('Order-A-3', 60.5);
    const id = await refund('=50%_ü', 900);
    await until('the request', async () => (await world.client.inbox()).some(({ requestId }) => requestId === id));
    await castVote(world.client, id, { verdict: 'reject', by: 'ana', reason: 'too much' });
    await until('the end', async () => (await rowsOf('type=draft.ended')).length === 1);
  });
  afterAll(() => world.stop());

  it('shows the rules of an agent with their counts across versions, its budget, and its history', async () => {
    expect(await read('/rules')).toContain('href="/rules/agent?id=support"');
    const html = await read('/rules/agent?id=support', operator);
    const text = textOf(html);

    expect(text).toMatch(/applied by ana, version \w{8}/);
    expect(text).toMatch(/Deny refund when .* Line 4 · not her &lt;i&gt;order&lt;\/i&gt; 1 call Allow refund/);
    expect(text).toMatch(
      /399\.5 of 500 \(amount\) left .* 2 calls \d+ built-in rules .* Ask All other calls 1 call 1 rejected/,
    );
    expect(text).toMatch(/applied by ana: a comment .* applied by ana: first/);
    expect(html).toContain('<ins>+# moved</ins>');
    expect((await page.get('/rules/agent?id=stranger', cookie)).status).toBe(404);
  });

  it.each([
    [
      'agent?id=support',
      { tool: 'refund', input: '{"amount": 5}', facts: JSON.stringify(ZOE) },
      /Allow Line 6\. Allowed while/,
    ],
    ['agent?id=support', { tool: 'refund', input: '{"amount": 5}' }, /Deny Line 4\. .*context.order is missing/],
    ['agent?id=support', { tool: 'other' }, /Ask No rule/],
    [
      'agent?id=support',
      { tool: 'refund', input: '{amount' },
      /Arguments, as JSON \{amount The arguments are not valid JSON/,
    ],
    ['built-in', { tool: 'git push --force origin main' }, /Deny Rule rewrite-shared-branch\./],
    ['built-in', { tool: 'wiki/edit', input: '{}' }, /Ask Rule changing-tool\./],
  ])('lets an approver try a call at %s: %o', async (path, fields, expected) => {
    const form = /name="form" value="([^"]+)"/.exec(await read(`/rules/${path}`))?.[1] ?? '';

    const answer = await page.send(`/rules/${path}`, { form, ...fields }, cookie);

    expect(textOf(await answer.text()).split('Try a call')[1]).toMatch(expected);
  });

  it('has one row of the ledger for each event', async () => {
    expect((await rowsOf('agent=support')).filter((row) => !row.startsWith('The rules'))).toEqual([
      expect.stringMatching(/^ana rejected .*50%_ü.* too much$/),
      expect.stringMatching(/^support asked for approval of .*50%_ü/),
      expect.stringMatching(/^support was allowed to call .*A-3/),
      expect.stringMatching(/^support was not allowed to call .*A-2/),
      expect.stringMatching(/^support was allowed to call .*A-1/),
    ]);
  });

  it('searches the ledger for a text as typed, a person, and the calls behind a figure', async () => {
    expect(await rowsOf('q=order-a-2')).toEqual([expect.stringContaining('A-2')]);
    expect(await rowsOf(`q=${encodeURIComponent('%_Ü rejected')}`)).toEqual([expect.stringMatching(/^ana rejected/)]);
    expect(await rowsOf('q=not+allowed')).toEqual([expect.stringContaining('A-2')]);
    expect(await rowsOf('q=Order-A_2')).toEqual([]);
    expect(await rowsOf('q=%00%22%5C')).toEqual([]);
    expect(await rowsOf('person=ANA')).toEqual([]);
    expect(await rowsOf('person=ana&q=much')).toEqual([expect.stringMatching(/^ana rejected .*50%/)]);
    const link = /href="\/ledger\?(calls=allowed[^"]*)"/.exec(await read('/overview'))?.[1] ?? 'none';
    expect(await rowsOf(link.replaceAll('&amp;', '&'))).toHaveLength(2);
  });

  it('downloads what the ledger shows', async () => {
    const [csv, lines] = [
      await read('/ledger/found.csv?person=ana&q=much'),
      await read('/ledger/found.jsonl?q=order-a-2'),
    ];

    expect(csv.trim().split('\r\n').slice(1)).toEqual([
      expect.stringMatching(/^\d+,"[^"]+","ana rejected .*too much.*","approval.decision","ana","support",/),
    ]);
    expect(JSON.parse(lines)).toMatchObject({ type: 'call.denied' });
    expect(await rowsOf('person=ben&type=data.exported')).toHaveLength(2);
  });

  describe('and the answers of two approvers', () => {
    const lines = `approvers: [ana, ben]
ask:
  - { tool: credit, quorum: 2, editable: [amount] }
  - { tool: gift, deadline: 1s }
allow:
  - { tool: tip, budget: { sum: input.amount, max: 5, per: 24h } }
`;
    const toCall = (order: string, tool = 'credit') => ({ session: 'answers', tool, input: { order, amount: 90 } });
    const ask = async (order: string, tool?: string): Promise<string> =>
      (await world.call(toCall(order, tool))).id ?? '';
    const approve = (id: string, by: string, more = {}): Promise<void> =>
      castVote(world.client, id, { verdict: 'approve', by, ...more });

    beforeAll(async () => {
      await apply(lines, 'credits');
      const expiring = await ask('G-1', 'gift');
      const [approved, edited, takenBack, tip] = [
        await ask('Order-C-1'),
        await ask('Order-C-2'),
        await ask('Order-C-3'),
        await ask('T-1', 'tip'),
      ];
      for (const id of [approved, edited, takenBack]) await approve(id, 'ana');
      for (const id of [approved, takenBack]) await approve(id, 'ben');
      await approve(edited, 'ben', { edits: { amount: 9 } });
      await world.client.takeBack({ requestId: takenBack, by: 'ben', reason: 'wrong customer' });
      await approve(edited, 'ana', { digest: (await world.client.request(edited)).digest });
      await castVote(world.client, tip, { verdict: 'reject', by: 'ben', reason: 'no tips' });
      for (const order of ['Order-C-1', 'Order-C-2']) await world.call(toCall(order));
      await until('the expiry', async () => (await world.client.request(expiring)).status === 'expired');
      await apply(`# moved\n${lines}`, 'a comment');
    });

    it('shows on each line what people answered, also after the line has moved', async () => {
      const text = textOf(await read('/rules/agent?id=support', operator));

      expect(text).toMatch(/credit Line 4 .* 3 calls 1 approved · 1 edited · 1 rejected · median wait \d+ s Ask gift/);
      expect(text).toMatch(
        /1 call 1 expired Allow tip .* 0 calls 1 other call needed approval · 1 rejected · median wait \d+ s \d+ built-in rules/,
      );
    });

    it('names the approvers of a call that ran, also in the download and for the filter by person', async () => {
      const ran = /^support called .* with approval from ana and ben.*C-1/;
      const both = [expect.stringMatching(/with approval from ben and ana.*C-2/), expect.stringMatching(ran)];

      expect(await rowsOf('type=call.approved')).toEqual(both);
      expect(await rowsOf('person=ben&type=call.approved')).toEqual(both);
      expect(await rowsOf('person=gus&type=call.approved')).toEqual([]);
      expect(await read('/ledger/found.csv?type=call.approved')).toContain('"call.approved","ana, ben","support"');
    });

    it('marks the votes that a take-back or an edit has removed', async () => {
      const listVotes = async (order: string): Promise<string[]> =>
        (await rowsOf(`type=approval.decision&q=${order}`)).map((row) =>
          row.replaceAll(/Credit \d+( \(edited\))?| Order: .*/g, '').replaceAll(/ +/g, ' '),
        );

      expect(await listVotes('Order-C-3')).toEqual(
        ['ben', 'ana'].map((by) => `${by} approved , but ben took the approval back later`),
      );
      expect(await listVotes('Order-C-2')).toEqual(
        ['ana approved', 'ben approved', 'ana approved , but an edit by ben removed this vote'].map((text) =>
          expect.stringMatching(`^${text} ?$`),
        ),
      );
      expect((await rowsOf('agent=support')).filter((row) => / edited Credit/.test(row))).toHaveLength(1);
      expect(await read('/ledger/found.csv?q=Order-C-3')).toMatch(
        /ana approved .*, but ben took the approval back later/,
      );
      expect(textOf(await read('/sessions/support/answers'))).toMatch(/C-3.*Rejected by ben.* wrong customer/);
    });

    it('names the standing approval under which a call ran', async () => {
      const scope = { kinds: ['tool_call'], targets: [{ tool: 'coupon' }], agents: ['support'] };
      const { id } = await grantIn(world.mandate.store, aMandate({}, scope));
      await apply('approvers: [ana]\nask: [{ tool: coupon }]', 'coupons');
      await ask('S-1', 'coupon');

      expect(await rowsOf('q=S-1')).toContainEqual(expect.stringContaining('under a standing approval'));
      expect(textOf(await read('/sessions/support/answers'))).toContain('Covered by a standing approval');
      expect(await read('/ledger/found.csv?q=S-1')).toContain(`under the standing approval ${id}`);
    });

    it("shows the answers to a project's built-in rules, also to a denial that its agent has asked about", async () => {
      const rules = join(world.mandate.folder, 'shop', 'mandate.rules.yaml');
      mkdirSync(dirname(rules));
      writeFileSync(rules, withVersion('deny: [skip-checks]\nask: [publish]'));
      for (const [command, verdict] of [
        ['git commit --no-verify # ask: the hook is broken', 'reject'],
        ['npm publish', 'approve'],
      ] as const) {
        const call = { session_id: 's1', cwd: dirname(rules), tool_name: 'Bash', tool_input: { command } };
        const hook = fetch(`${world.url}/agent-calls`, {
          method: 'POST',
          headers: { Authorization: 'Bearer secret', 'X-Agent-Client': 'claude' },
          body: JSON.stringify({ hook_event_name: 'PreToolUse', ...call }),
        });
        const { requestId } = await until('the request', async () => (await world.client.inbox())[0]);
        await castVote(world.client, requestId, { verdict, by: 'ana', reason: 'because' });
        await (await hook).text();
      }

      expect(textOf(await read(`/rules/project?id=${encodeURIComponent(rules)}`, operator))).toMatch(
        /Deny skip-checks .* 1 call 1 rejected · median wait \d+ s Ask publish .* 1 call 1 approved · median wait/,
      );
    });

    it('gives a replay the answers', async () => {
      const { rows } = await readPastCalls(world.mandate.store, { since: new Date(0).toISOString(), limit: 50 });

      expect(Object.fromEntries(rows.map(({ input, answer }) => [input['order'], answer]))).toMatchObject({
        'Order-A-1': undefined,
        'Order-C-1': { result: 'approved' },
        'Order-C-2': { result: 'edited', by: 'ben', edits: [{ field: 'amount', before: 90, after: 9 }] },
        'Order-C-3': { result: 'rejected', by: 'ben', reason: 'wrong customer', isTakenBack: true },
        'G-1': { result: 'expired' },
        'T-1': { result: 'rejected', isOverBudget: true },
      });
    });
  });

  describe('and payouts in cents', () => {
    const lines = `version: 2
approvers: [ana]
allow:
  - tool: pay_out
    when: input.amount <= 10000
    budget: { sum: input.amount, max: 15000, per: 30d, by: context.customer.id }
ask:
  - { tool: pay_out, when: input.amount > 10000, show: { Amount: { money: input.amount, currency: EUR, cents: true } } }
`;
    const readRules = async (as = cookie): Promise<string> =>
      readUnfoldedText(await read('/rules/agent?id=support', as));
    let unused: string;

    async function payOut(amount: number, id: string, error?: string): Promise<void> {
      const attempt = randomUUID();
      const context = { customer: { id, name: `Customer ${id}` } };
      const answer = await world.call({ session: id, tool: 'pay_out', input: { amount }, context, attempt });
      if (answer.status !== 'run') return;
      await world.report(
        answer.id,
        error === undefined ? { attempt, outcome: 'happened' } : { attempt, outcome: 'unknown', error },
      );
    }

    beforeAll(async () => {
      await apply(lines, 'payouts');
      unused = await readRules();
      // The second is a duplicate, and the last is over budget.
      for (const amount of [4_000, 4_000, 5_000, 7_000]) await payOut(amount, 'Mia');
    });

    it('shows a budget as money, with its period and its customer in words', async () => {
      expect(unused).toContain('150.00 of 150.00 EUR left.');
      expect(await readRules()).toContain(
        '60.00 of 150.00 EUR left for Customer Mia. The budget is per 30 days for each customer. Used by 2 calls, most recently “Pay out 50.00 EUR”.',
      );
    });

    it("doesn't count a call that was over budget as allowed", async () => {
      expect(await readRules()).toContain('2 calls 1 other call needed approval');
    });

    it('folds conditions, line numbers and the test form for an approver', async () => {
      const approver = await page.signIn('ana');
      expect(await readRules(approver)).not.toMatch(/input\.|10000|15000|line \d|version|yaml|JSON/i);
      expect(await read('/rules/agent?id=support', approver)).toContain('input.amount &lt;= 10000');
    });

    it('names calls with unknown outcomes, and folds their errors for an approver', async () => {
      // One that blocks its agent, a group of two, and a single one.
      for (const amount of [1_100, 1_100, 1_200, 1_300]) await payOut(amount, 'Tom', 'ETIMEDOUT');
      await payOut(1_400, 'Tom', 'ECONNRESET');

      const html = await read('/unknown');

      for (const euros of [11, 12, 13, 14]) expect(readUnfoldedText(html)).toContain(`Pay out ${euros}.00 EUR`);
      expect(readUnfoldedText(html)).not.toMatch(/1[1-4]00|pay_out|ETIMEDOUT|ECONNRESET/);
      expect(html).not.toContain('type="checkbox"');
      expect(readUnfoldedText(await read('/unknown', operator))).toContain('ETIMEDOUT');
    });

    it('keeps the reason when an operator selects no call of a group', async () => {
      for (const amount of [2_100, 2_200]) await payOut(amount, 'Eva', 'ETIMEDOUT');
      const [, group = '', form = ''] =
        /name="group" value="([^"]+)".*?name="form" value="([^"]+)"/s.exec(await read('/unknown', operator)) ?? [];

      const answer = await page.send(
        '/unknown',
        { form, group, outcome: 'happened', reason: 'Bank statement' },
        operator,
      );

      expect(answer.status).toBe(400);
      expect(textOf(await answer.text())).toContain(
        'Select at least one action. How you know (optional) Bank statement',
      );
    });
  });
});

it('shows an open circuit breaker and a revocation as alarms', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-alarms-'));
  const file = join(folder, 'mandate.yaml');
  writeFileSync(file, 'alerts: [log]\nhardening: { cooldown: null, hourlyCap: null, breaker: { threshold: 1 } }');
  const world = await CallWorld.start({ rules: 'allow:\n  - tool: pay\n', env: { MANDATE_CONFIG: file } });
  onTestFinished(() => world.stop().then(() => rmSync(folder, { recursive: true })));
  const page = new PageWorld(world.mandate.store, { limits: world.mandate.config.hardening });
  await page.people('ana');
  const cookie = await page.signIn('ana');
  const read = async (path: string): Promise<string> => textOf(await (await page.get(path, cookie)).text());
  const attempt = randomUUID();
  const { id = '' } = await world.call({ session: 's', tool: 'pay', input: {}, attempt });
  expect(await read('/overview')).toContain('Everything is running normally');

  await world.report(id, { attempt, outcome: 'failed', error: 'down' });
  await world.client.orderAgent({ agent: 'support', order: 'revoke', by: 'ana', reason: 'astray' });

  for (const path of ['/overview', '/inbox'])
    expect(await read(path)).toMatch(/On hold: Pay .* Revoked: support , by ana/);
  expect(await read('/overview')).not.toContain('Everything is running normally');
});
