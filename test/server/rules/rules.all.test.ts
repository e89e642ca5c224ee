import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createSource, readInto } from '../../../src/rules/source-file.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { until } from '../../support/until.ts';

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
  let file: string;
  const read = async (path: string): Promise<string> => (await page.get(path, cookie)).text();
  const rowsOf = async (query: string): Promise<string[]> =>
    Array.from((await read(`/ledger?${query}`)).matchAll(/<span class="entry-text">(.*?)<time/g), ([, text = '']) =>
      textOf(text).trim(),
    );

  async function apply(text: string, reason: string): Promise<void> {
    writeFileSync(file, text);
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
    world = await CallWorld.start({ env: await useDatabase() });
    file = join(world.mandate.folder, 'applied.yaml');
    page = new PageWorld(world.mandate.store, { operators: [{ id: 'gus' }] });
    await page.people('ana', 'ben');
    cookie = await page.signIn('ben');
    await apply(RULES, 'first');
    await refund('A-1', 40);
    await refund('A-2', 40, { order: { user: 'eve' } });
    await apply(`approvers: [ana]\n# moved\n${LINES}`, 'a comment');
    await refund('A-3', 60.5);
    const id = await refund('=50%_ü', 900);
    await until('the request', async () => (await world.client.inbox()).some(({ requestId }) => requestId === id));
    await castVote(world.client, id, { verdict: 'reject', by: 'ana', reason: 'too much' });
    await until('the end', async () => (await rowsOf('type=draft.ended')).length === 1);
  });
  afterAll(() => world.stop());

  it('shows the rules of an agent with their counts across versions, its budget, and its history', async () => {
    expect(await read('/rules')).toContain('href="/rules/agent?id=support"');
    const html = await read('/rules/agent?id=support');
    const text = textOf(html);

    expect(text).toMatch(/applied by ana, version \w{8}/);
    expect(text).toMatch(/Deny refund when .* Line 4 · not her &lt;i&gt;order&lt;\/i&gt; 1 call Allow refund/);
    expect(text).toContain('399.5 left of 500 of input.amount per 24h 2 calls Ask All other calls 1 call');
    expect(text).toMatch(/applied by ana: a comment .* applied by ana: first/);
    expect(html).toContain('<ins>+# moved</ins>');
    expect((await page.get('/rules/agent?id=stranger', cookie)).status).toBe(404);
  });

  it.each([
    [
      'agent?id=support',
      { tool: 'refund', input: '{"amount": 5}', facts: JSON.stringify(ZOE) },
      /Allow Line 6\. Within/,
    ],
    ['agent?id=support', { tool: 'refund', input: '{"amount": 5}' }, /Deny Line 4\. .*context.order is missing/],
    ['agent?id=support', { tool: 'other' }, /Ask No line/],
    ['agent?id=support', { tool: 'refund', input: '{amount' }, /The arguments are not valid JSON/],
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
    expect(await rowsOf('q=a-2')).toEqual([expect.stringContaining('A-2')]);
    expect(await rowsOf(`q=${encodeURIComponent('%_ü')}`)).toContainEqual(expect.stringMatching(/was rejected$/));
    expect([await rowsOf('q=A_2'), await rowsOf('q=%00%22%5C'), await rowsOf('person=ANA')]).toEqual([[], [], []]);
    expect(await rowsOf('person=ana&q=much')).toEqual([expect.stringMatching(/^ana rejected .*50%/)]);
    const link = /href="\/ledger\?(calls=allowed[^"]*)"/.exec(await read('/overview'))?.[1] ?? 'none';
    expect(await rowsOf(link.replaceAll('&amp;', '&'))).toHaveLength(2);
  });

  it('downloads what the ledger shows', async () => {
    const [csv, lines] = [await read('/ledger/found.csv?person=ana&q=much'), await read('/ledger/found.jsonl?q=a-2')];

    expect(csv.trim().split('\r\n').slice(1)).toEqual([
      expect.stringMatching(/^\d+,"[^"]+","ana rejected .*too much.*","approval.decision","ana","support",/),
    ]);
    expect(JSON.parse(lines)).toMatchObject({ type: 'call.denied' });
    expect(await rowsOf('person=ben&type=data.exported')).toHaveLength(2);
  });
});

it('shows an open circuit breaker and a revocation as alarms', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-alarms-'));
  const file = join(folder, 'mandate.yaml');
  writeFileSync(file, 'hardening: { alerts: [log], cooldown: null, hourlyCap: null, breaker: { threshold: 1 } }');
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
    expect(await read(path)).toMatch(/Circuit breaker open: \S*pay .* Revoked: support , by ana/);
  expect(await read('/overview')).not.toContain('Everything is running normally');
});
