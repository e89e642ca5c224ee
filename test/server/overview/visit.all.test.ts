import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import type { CallOutcome } from '../../../src/contract/call/call.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { until } from '../../support/until.ts';

const HOUR_MS = 3_600_000;
const RULES = `version: 2
approvers: [ana, ben]
ask:
  - { tool: remind, title: 'Remind {{ input.name }}', deadline: 1s }
  - { tool: refund, title: 'Refund {{ input.name }}' }
`;

let calls: CallWorld;
let page: PageWorld;
let fridayMs: number;

async function ask(tool: string, name: string): Promise<string> {
  const { id = '' } = await calls.call({ session: name, tool, input: { name } });
  await until('the question', async () => (await calls.mandate.store.requests.get(id))?.state.question);
  return id;
}

/** Has ana approve a refund, and the agent try it once for each outcome. */
async function approve(name: string, ...outcomes: CallOutcome[]): Promise<void> {
  await castVote(calls.client, await ask('refund', name), { by: 'ana', verdict: 'approve' });
  for (const outcome of outcomes) await run(name, outcome);
}

async function run(name: string, outcome: CallOutcome): Promise<void> {
  const attempt = randomUUID();
  const { id = '' } = await calls.call({ session: name, tool: 'refund', input: { name }, attempt });
  await calls.report(id, { ...outcome, attempt });
}

async function playFriday(env: Record<string, string>): Promise<void> {
  calls = await CallWorld.start({ rules: RULES, env });
  page = new PageWorld(calls.mandate.store);
  await page.people('ana', 'ben', 'cy');
  fridayMs = Date.now();

  await Promise.all([
    ...['A', 'B', 'C', 'D', 'E', 'F'].map((name) => ask('remind', name)),
    calls.client.ask({
      title: 'Move the alerts',
      requester: 'gus',
      approvers: [{ id: 'ana' }],
      timeoutSeconds: 1,
      onTimeout: 'approve',
      action: { kind: 'note', target: {}, payload: {} },
    }),
    approve('done', { outcome: 'happened' }),
    approve('resumed', { outcome: 'failed', unstarted: true }, { outcome: 'happened' }),
    approve('interrupted', { outcome: 'failed', unstarted: true }),
    approve('waiting'),
    approve('failed', { outcome: 'failed', error: 'The card has expired' }),
    approve('unknown', { outcome: 'unknown', error: 'The bank did not answer' }),
  ]);
  await castVote(calls.client, await ask('refund', 'refused'), { by: 'ana', verdict: 'reject', reason: 'no' });
  await until('the deadlines', async () => (await page.store.requestTable.count({ missedBy: 'ana' })) === 7);
}

const passHours = (hours: number): void =>
  void vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + hours * HOUR_MS });

/** Lets the last look of ana come just before the requests. */
async function leaveOnFriday(): Promise<void> {
  const [startedAt, seenAt] = [new Date(fridayMs - HOUR_MS).toISOString(), new Date(fridayMs).toISOString()];
  await page.store.visits.save('ana', { startedAt, seenAt, previousStartedAt: null, previousSeenAt: null });
}

/** Returns the HTML of the notice in a new browser, or an empty text. */
async function look(path = '/inbox', person = 'ana', headers: Record<string, string> = {}): Promise<string> {
  const answer = await page.app.request(path, { headers: { cookie: await page.signIn(person), ...headers } });
  expect(answer.status).toBe(200);
  return /<section class="visit".*?<\/section>/s.exec(await answer.text())?.[0] ?? '';
}

const poll = (): Promise<string> => look('/inbox', 'ana', { 'x-live-update': '1' });
const textOf = (html: string): string => html.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');

describeOnSharedDatabases('the notice since the last visit', (use) => {
  beforeAll(async () => playFriday(await use()));
  afterAll(() => calls.stop());
  afterEach(() => vi.useRealTimers());

  it.each(['/inbox', '/overview'])('%s says what has expired, and whether her approvals have run', async (path) => {
    await leaveOnFriday();
    passHours(60);

    const notice = await look(path);

    const [expired, timedOut, notRun] = notice.split('<details').slice(1).map(textOf);
    expect(expired).toMatch(/6 expired since your last visit (Remind [A-F] support · \w+ [\d:]+ ){5}1 more/);
    expect(timedOut).toMatch(/1 approved automatically at the deadline Move the alerts/);
    expect(notRun).toMatch(
      /4 of your approvals may not have run Refund unknown Unknown outcome .* Refund failed Failed/,
    );
    expect(notRun).toContain('Refund waiting Approved, not carried out yet');
    expect(notRun).toContain('Refund interrupted Expired unused');
    expect(notice).toMatch(/href="\/inbox\?tab=decided&amp;person=ana">2 of your approvals have run since/);
    expect(notice).toContain(`tab=decided&amp;missed=${encodeURIComponent(new Date(fridayMs).toISOString())}`);
    expect(notice.match(/href="\/requests\//g)).toHaveLength(10);
    expect(notice).not.toMatch(/reject/i);
  });

  it('keeps the notice through a visit, and then repeats only what can still run', async () => {
    await leaveOnFriday();
    passHours(60);

    await look();
    passHours(2);
    const afterMeeting = await look();
    passHours(20);
    const nextDay = textOf(await look());
    passHours(8 * 24);
    await look();
    passHours(24);

    expect(afterMeeting).toContain('6 expired');
    expect(nextDay).toMatch(/^ 2 of your approvals may not have run Refund unknown .* Refund waiting [^R]*$/);
    expect(await look()).toBe('');
  });

  it('ends the visit of a screen that reloads itself', async () => {
    await leaveOnFriday();
    passHours(60);

    const shown = [];
    for (let hours = 0; hours < 15; hours += 3.5) {
      shown.push((await look()).includes('6 expired'));
      passHours(3.5);
    }

    expect(shown).toEqual([true, true, true, true, false]);
  });

  it('counts neither an open tab nor other pages as a visit', async () => {
    await leaveOnFriday();
    const [{ row } = { row: { requestId: '' } }] = await page.store.requestTable.list({ person: 'ana', limit: 1 });

    passHours(30);
    const inOpenTab = await poll();
    for (const path of [`/requests/${row.requestId}`, '/inbox?tab=decided', '/inbox?q=refund']) await look(path);
    passHours(30);
    const onMonday = await look();
    const whileWorking = await poll();
    passHours(5);

    for (const notice of [inOpenTab, onMonday, whileWorking, await poll()]) expect(notice).toContain('6 expired');
  });

  it('dismisses the notice on all her devices', async () => {
    await leaveOnFriday();
    passHours(60);
    const cookie = await page.signIn('ana');
    const fields = (await (await page.get('/overview', cookie)).text()).matchAll(
      /name="(form|back|shownAt)" value="(.*?)"/g,
    );
    const form = Object.fromEntries(Array.from(fields, ([, name = '', value = '']) => [name, value]));

    await page.send('/inbox/dismiss', { ...form, shownAt: 'never' }, cookie);
    const before = await look();
    const answer = await page.send('/inbox/dismiss', form, cookie);

    expect(before).toContain('6 expired');
    expect(answer.headers.get('location')).toBe('/overview');
    expect(await look()).toBe('');
  });

  it('follows an approval that runs during her visit', async () => {
    await approve('late');
    await leaveOnFriday();
    passHours(5);
    const before = textOf(await look());
    const nowMs = Date.now();

    vi.useRealTimers();
    await run('late', { outcome: 'happened' });
    vi.useFakeTimers({ toFake: ['Date'], now: nowMs });

    expect(before).toMatch(/5 of your approvals may not have run.* 2 of your approvals have run/);
    expect(textOf(await look())).toMatch(/4 of your approvals may not have run.* 3 of your approvals have run/);
  });

  it('looks back a week on a first visit, at the requests of that person only', async () => {
    passHours(60);

    expect(textOf(await look('/inbox', 'ben'))).toMatch(/^ 6 expired in the last 7 days .* 1 more $/);
    expect(await look('/inbox', 'cy')).toBe('');
  });

  it('announces an expiry as such, and folds the lists above open requests', async () => {
    const id = await ask('refund', 'open');
    await leaveOnFriday();
    passHours(5);
    const cookie = await page.signIn('ana');
    const read = async (path: string): Promise<string> => (await page.get(path, cookie)).text();
    const [expired] = await page.store.requestTable.list({ missedBy: 'ben', limit: 1 });

    expect(await look()).not.toContain('<details open');
    expect(await read('/inbox')).toContain('expire at their deadline');
    expect(await read(`/requests/${id}`)).toContain('the request expires');
    expect(await read(`/requests/${expired?.row.requestId}`)).toContain('<b class="verdict is-expired">Expired</b>');
    expect(textOf(await read('/agents/support'))).toMatch(/ 1 rejected 6 expired /);
  });
});
