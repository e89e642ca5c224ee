import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ToolCallInput } from '../../src/contract/call/call.ts';
import { RequestRow } from '../../src/contract/request-table.ts';
import { REMOVED } from '../../src/policy/retention.ts';
import { openCli, type Cli } from '../cli/support/mandate-cli.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { pruneContent } from '../support/erasure.ts';
import { PageWorld } from '../support/page-world.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';

const RULES = `version: 2
approvers: [ana]
deny:
  - { tool: refund, when: input.cents > 100000 }
ask:
  - tool: refund
    when: input.cents > 10000
    show:
      Amount: { money: input.cents, currency: input.currency, cents: true }
allow:
  - tool: refund
    budget: { sum: input.cents, max: 15000, per: 1d }
  - tool: look_up
`;
const FACT = 'Grace Hopper';
const REPORT = ['report', '--since', '2020-01-01', '--requests'];
const WITH_ALLOWED = [...REPORT, '--include-allowed'];

let world: CallWorld;
let cli: Cli;
/** The cents that the tool has paid, by currency. */
const paid = new Map<string, number>();

/** Makes a call as an agent does, and returns its last status. Ana approves whatever needs approval. */
async function refund(order: string, cents: number, currency: string, outcome: 'happened' | 'failed' = 'happened') {
  const attempt = randomUUID();
  const call: ToolCallInput = {
    session: 'chat',
    tool: 'refund',
    input: { order, cents, currency },
    context: { customer: FACT },
  };
  let answer = await world.call({ ...call, attempt });
  const { id = '' } = answer;
  if (answer.status === 'waiting') {
    await until('the question', async () => (await world.mandate.store.requests.get(id))?.state.question);
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
    answer = await world.call({ ...call, attempt, waitSeconds: 30 });
  }
  if (answer.status !== 'run') return answer.status;
  if (outcome === 'happened') paid.set(currency, (paid.get(currency) ?? 0) + cents);
  await world.report(id, { outcome, attempt });
  return answer.status;
}

beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
  cli = await openCli({ MANDATE_DATA: world.mandate.folder });
  const statuses = [
    await refund('allowed', 8_000, 'EUR'),
    await refund('allowed', 8_000, 'EUR'),
    await refund('failed', 700, 'EUR', 'failed'),
    await refund('dollars', 5_000, 'USD'),
    await refund('over the budget', 9_000, 'EUR'),
    await refund('large', 49_440, 'EUR'),
    await refund('large', 49_440, 'EUR'),
    await refund('denied', 200_000, 'EUR'),
  ];
  if (statuses.join(' ') !== 'run done run run run run done denied')
    throw new Error(`The calls ended as ${statuses.join(' ')}.`);
  const attempt = randomUUID();
  const { id = '' } = await world.call({ session: 'chat', tool: 'look_up', input: {}, attempt });
  await world.report(id, { outcome: 'happened', attempt });
});
afterAll(() => Promise.all([world.stop(), cli.remove()]));

async function readRows(args: readonly string[], env?: Record<string, string>): Promise<RequestRow[]> {
  return RequestRow.array().parse((await cli.json(args, env))['requests']);
}

describe('mandate report --requests --include-allowed', () => {
  it('has amounts that add up to what was paid in each currency', async () => {
    const totals = new Map<string | undefined, number>();
    for (const { amount, currency, outcome } of await readRows(WITH_ALLOWED))
      if (outcome === 'done' && amount !== undefined)
        totals.set(currency, (totals.get(currency) ?? 0) + Math.round(Number(amount) * 100));

    expect(totals).toEqual(paid);
    expect(Object.fromEntries(paid)).toEqual({ EUR: 66_440, USD: 5_000 });
  });

  it('lists each allowed call once, in order with the others, and without facts', async () => {
    const rows = await readRows(WITH_ALLOWED);

    expect(rows.map(({ answer, amount, outcome, decisions }) => [answer, amount, outcome, decisions.length])).toEqual([
      ['allowed', '80.00', 'done', 0],
      ['allowed', '7.00', 'failed', 0],
      ['allowed', '50.00', 'done', 0],
      ['approved', '90.00', 'done', 1],
      ['approved', '494.40', 'done', 1],
      ['allowed', undefined, 'done', 0],
    ]);
    expect(JSON.stringify(rows)).not.toContain(FACT);
    expect(await readRows(REPORT)).toEqual(rows.filter(({ answer }) => answer !== 'allowed'));
  });

  it('prints the same rows through the API', async () => {
    const remote = { MANDATE_URL: world.url, MANDATE_TOKEN: await tokenFor(world.mandate.store, 'gus') };

    expect(await readRows(WITH_ALLOWED, remote)).toEqual(await readRows(WITH_ALLOWED));
    expect(await readRows(REPORT, remote)).toHaveLength(2);
  });

  it('says in the text what a total would miss', async () => {
    const [without, included] = [await cli.run(REPORT), await cli.run(WITH_ALLOWED)];

    expect(without.stdout).toMatch(/\n\nAutomatically allowed calls are not listed.*--include-allowed\.$/);
    expect(without.stdout).not.toContain('no amount');
    expect(included.stdout).toMatch(/\n\n1 of 6 rows has no amount\.$/);
  });

  it.each([
    ['csv', 7],
    ['json', 1],
  ])('adds no line to %s, and counts the rows without an amount on standard error', async (format, lines) => {
    const { stdout, stderr } = await cli.run([...WITH_ALLOWED, '--format', format]);

    expect(stdout.trimEnd().split('\n')).toHaveLength(lines);
    expect(stderr).toMatch(/^1 of 6 .*$/);
    expect((await cli.run([...REPORT, '--format', format])).stderr).toBe('');
  });

  it('needs --requests', async () => {
    expect(await cli.run(['report', '--since', '1d', '--include-allowed'])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('Add --requests'),
    });
  });
});

describe('"Decided"', () => {
  let page: PageWorld;
  let cookie: string;
  beforeAll(async () => {
    page = new PageWorld(world.mandate.store);
    await page.people('ben');
    cookie = await page.signIn('ben');
  });
  const read = async (path: string): Promise<string> => (await page.get(path, cookie)).text();

  it.each([
    ['', 2],
    ['allowed=included', 6],
    ['allowed=included&tool=refund&only=done', 4],
    ['allowed=included&person=ana', 2],
    ['allowed=included&q=DOLLARS', 1],
    ['allowed=included&q=80.00+EUR', 1],
    ['allowed=included&q=Hopper', 0],
  ])('lists and downloads the same requests for "%s"', async (filters, count) => {
    const html = await read(`/inbox?tab=decided&${filters}`);
    const link = /href="([^"]*)" download="requests.csv"/.exec(html)?.[1]?.replaceAll('&amp;', '&') ?? '';

    expect(html.split('class="row request-row"')).toHaveLength(count + 1);
    expect((await read(link)).split('\r\n')).toHaveLength(count + 2);
  });

  it('says that allowed calls are missing, and offers them with the same filters', async () => {
    expect(await read('/inbox?tab=decided&tool=refund')).toContain(
      'not listed. <a href="/inbox?tab=decided&amp;tool=refund&amp;allowed=included">',
    );
  });

  it('shows the amount of an allowed call, offers its tool, and counts the rows without an amount', async () => {
    const html = await read('/inbox?tab=decided&allowed=included');

    expect(html).toContain('Refund 80.00 EUR');
    expect(html).toContain('tool=look_up');
    expect(html).toContain('href="/ledger?run=session%2Fsupport%2Fchat"');
    expect(html).toContain('1 of 6 rows');
    expect(html).not.toContain('not listed');
  });
});

// Last, because it erases what the other tests read.
it('keeps the rows of allowed calls after retention, without titles and amounts', async () => {
  await pruneContent(world.mandate);

  const rows = (await readRows(WITH_ALLOWED)).filter(({ answer }) => answer === 'allowed');

  expect(rows.map(({ title, amount }) => [title, amount])).toEqual(
    Array.from({ length: 4 }, () => [REMOVED, undefined]),
  );
});
