import { afterAll, beforeAll, expect, it } from 'vitest';
import { UNUSED_AFTER_MS } from '../../../src/policy/call/unused-approval.ts';
import { Clock } from '../../../src/server/frame/clock.ts';
import { readUnusedApprovals, UnusedApprovalsAlarm } from '../../../src/server/overview/unused-approvals.tsx';
import { describeStandingScope } from '../../../src/server/record/standing-scope.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { pruneContent } from '../../support/erasure.ts';
import { PageWorld } from '../../support/page-world.ts';
import { createChatApi } from '../calls/chat-api.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: refund, when: input.amount > context.total, because: that is more than the order cost }
ask:
  - tool: refund
    when: input.amount > 5000
    title: Refund {{ input.amount }} for order {{ input.order }}
    editable: [amount]
    show: { Amount: { money: input.amount, currency: EUR, cents: true } }
  - { tool: book, title: 'Book {{ input.at }}', show: { Time: { date: input.at } } }
  - { tool: issue_voucher }
  - { tool: credit, editable: [amount], approvers: [ana, ben], quorum: 2 }
allow:
  - { tool: refund, when: input.amount <= 5000 }
`;
const SESSION = '/sessions/support/chat-1';
const TECHNICAL =
  /24900|99900|1250|\w\(|[\w-]{20,}|session\/|ETIMEDOUT|line \d|input\.|UTC|mandate [a-z]|executor|<img/;

let world: CallWorld;
let page: PageWorld;
let auditor: string;
let approver: string;
let waitingId: string;

beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
  page = new PageWorld(world.mandate.store, { operators: [{ id: 'olga' }], auditors: [{ id: 'vera' }] });
  await page.people('vera', 'ana');
  auditor = `${await page.signIn('vera')}; zone=Europe/Berlin`;
  approver = `${await page.signIn('ana')}; zone=Europe/Berlin`;
  const { send, decide } = createChatApi(() => ({ world, session: 'chat-1' }));
  const refund = (order: string, amount: number) => send('refund', { order, amount }, { context: { total: 30_000 } });

  await send('issue_voucher', { customerId: '<img src=x>', amount: 25.5 });
  await send('issue_voucher', { amount: 5 }, { session: '3f2a1b9c-7d4e-4c11-9a55-0c2d8e6f7a10' });
  await send('book', { at: '2021-03-01T13:30:00Z' });
  await (await refund('A-1', 1250)).report('happened', { result: { refunded: 1250 } });
  await refund('A-2', 99_900);
  await decide((await refund('A-3', 24_900)).id, { edits: { amount: 6000 } });
  const failing = await refund('A-5', 700);
  await failing.report('failed', { error: 'connect ETIMEDOUT' });
  await (await refund('A-6', 800)).failTemporarily();
  const credit = await send('credit', { amount: 90 });
  await castVote(world.client, credit.id, { by: 'ana', verdict: 'approve' });
  await castVote(world.client, credit.id, { by: 'ben', verdict: 'approve', edits: { amount: 7 } });
  waitingId = (await refund('A-4', 24_900)).id;
});
afterAll(() => world.stop());

const readHtml = async (path: string, cookie = auditor): Promise<string> => (await page.get(path, cookie)).text();

/** Returns what a person reads without opening a fold. */
async function read(path: string, cookie = auditor): Promise<string> {
  let html = /<main.*<\/main>/s.exec(await readHtml(path, cookie))?.[0] ?? '';
  const innermostFold = /<details(?:(?!<details).)*?<\/details>/s;
  while (innermostFold.test(html))
    html = html.replace(innermostFold, (fold) => /<summary.*?<\/summary>/s.exec(fold)?.[0] ?? '');
  return html.replaceAll(/<(?!img)[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');
}

it.each(['/agents/support', SESSION, '/ledger'])(
  'names allowed, denied, edited and untitled calls on %s',
  async (path) => {
    const text = await read(path);

    expect(text).toContain('Refund 12.50 EUR');
    expect(text).toMatch(/Refund 999.00 EUR.*more than the order cost/);
    expect(text).toContain('Refund 60.00 EUR for order A-3 (edited)');
    expect(text).toContain('Issue voucher 25.50');
    expect(text).toMatch(/Book [^:]*14:30/);
  },
);

it('uses the same names beside a request', async () => {
  expect(await read(`/requests/${waitingId}`, approver)).toMatch(
    /Also in this session.*Refund 60.00 EUR.*Refund 999.00 EUR for order A-2.*Refund 12.50 EUR/,
  );
});

it('shows an approver technical details only in folds', async () => {
  const entries = await world.mandate.store.ledger.listEntries({});
  const lists = ['/overview', '/agents', '/agents/support', '/sessions', SESSION, '/laptops', '/mandates', '/limits'];
  const ledger = [
    '?technical=yes',
    '?run=session/support/chat-1',
    '/verify',
    ...entries.map(({ position }) => `/${position}`),
  ];

  for (const path of [...lists, ...ledger.map((end) => `/ledger${end}`)])
    expect(await read(path, approver)).not.toMatch(TECHNICAL);
  expect(await read(SESSION, approver)).toContain('Refund 60.00 EUR');
  expect(await readHtml(SESSION)).toContain('connect ETIMEDOUT');
});

it('names an unused approval, and tells an approver whom to ask', async () => {
  await createChatApi(() => ({ world, session: 'chat-1' })).decide(waitingId);
  const clock = new Clock(Date.now() + UNUSED_AFTER_MS + 60_000, 'UTC');
  const unused = await readUnusedApprovals(world.mandate.store, clock);

  const html = String(await UnusedApprovalsAlarm({ unused, clock, contact: 'olga' }));

  expect(html).toMatch(/Refund 249.00 EUR for order A-4.*Ask olga/);
  expect(html).not.toContain('runApproved');
});

it('keeps the requested amount in ledger entries from before an edit', async () => {
  expect(await read('/ledger')).toContain('asked for approval of Refund 249.00 EUR for order A-3');
  expect(await read('/ledger')).toMatch(/ben approved Credit 7 .*ana approved Credit 90 /);
});

it('tells a temporary failure from a final one', async () => {
  expect(await read(SESSION)).toContain('A-6 Failed temporarily');
});

it('keeps stored titles in the CSV export', async () => {
  expect(await readHtml('/ledger/found.csv')).toContain('support was allowed to call refund(');
});

it("says that the ledger's search leaves out facts", async () => {
  expect(await read('/ledger?q=Mia+Berg')).toMatch(/Facts.*searched/);
});

it("formats a standing approval's maximum", async () => {
  const scope = {
    kinds: ['tool_call'],
    targets: [{ tool: 'refund' }],
    agents: ['support'],
    maxAmounts: { '/amount': '24900' },
  };

  expect(await describeStandingScope(scope, world.calls.loadRules, new Clock(0, 'UTC'))).toBe(
    'Refund by support, amount up to 249.00 EUR',
  );
});

it('shows nothing of an erased call', async () => {
  await pruneContent(world.mandate);

  for (const path of [SESSION, '/ledger?technical=yes']) {
    expect(await readHtml(path)).not.toMatch(/(?:12.50|999.00) EUR/);
    expect(await read(path, approver)).not.toMatch(TECHNICAL);
  }
});
