import { expect, it } from 'vitest';
import type { Store } from '../../../src/store/open.ts';
import { invoice, openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

async function openPages(store: Store) {
  const page = new PageWorld(store, { operators: [{ id: 'olga' }] });
  await page.people('olga');
  const cookie = await page.signIn('olga');
  const read = async (path: string): Promise<string> => (await page.get(path, cookie)).text();
  const list = async (path: string, row: RegExp): Promise<string[]> =>
    Array.from((await read(path)).matchAll(row), ([, html = '']) => html.replaceAll(/<[^>]*>/g, '').trim());
  return { read, list };
}

const ENTRY = /<span class="entry-text">(.*?)<time/g;
const TITLE = /<p class="row-title">(.*?)<\/a>/g;

it("finds a plan's payment in the ledger by its invoice, and its step in Decided by its title", async () => {
  const { plan, proceed, desk } = await openPaymentRuns();
  const run = await plan([invoice(100, { invoice: 'Ö-77', vendor: 'globex' }), invoice(200, { invoice: 'Ö-88' })]);
  await run.vote('lea');
  const paid = await run.openStep();
  await proceed(paid!);
  await proceed((await run.openStep())!);
  const { read, list } = await openPages(desk.store);
  const title = run.steps[0]!.title;

  expect(await list('/ledger?q=ö-77', ENTRY)).toEqual([
    expect.stringContaining(`${title} completed`),
    expect.stringMatching(/^lea approved/),
    expect.stringContaining('asked for approval'),
  ]);
  expect(await list('/ledger?q=completed+lea+ö-77', ENTRY)).toEqual([expect.stringContaining(title)]);
  expect(await list('/ledger?q=asked+for+approval+ö-77', ENTRY)).toEqual([expect.stringContaining('asked for')]);
  const query = new URLSearchParams({ q: title.toUpperCase() }).toString();
  expect(await list(`/inbox?tab=decided&${query}`, TITLE)).toEqual([title, expect.stringMatching(/^Plan/)]);
  const [head, , step] = (await read(`/inbox/decided.csv?${query}`)).split('\r\n');
  expect(head).toMatch(/"summary","runId"$/);
  expect(step).toMatch(new RegExp(`"${paid!.draftId}".*,"${run.runId}"$`));
});

describeOnSqlite('the list of runs', (fresh) => {
  it('finds runs by an input, a starter, a job, a date and a failure, and keeps the filters in its links', async () => {
    const store = await openFresh(fresh);
    const start = async (name: string, requester: string, day: string, order: string): Promise<RunOnStore> => {
      const request = aRunRequest([aGate()], { name, inputs: { order: { type: 'string' } } });
      const run = new RunOnStore(store, `${name}-${day}`);
      await run.open({ ...request, requester, inputs: { order } }, Date.parse(`2020-03-${day}T12:00:00Z`));
      return run;
    };
    await start('refunds', 'sam', '01', 'A-1042');
    await start('refunds-eu', 'samira', '10', 'A-2042');
    const failed = await start('payroll', 'sam', '20', 'B-7');
    await failed.end({ 'stages[0]': { status: 'failed', run: 'failed', error: 'The bank is closed' } });
    const { read, list } = await openPages(store);

    for (const [query, ...found] of [
      ['q=a-1042', 'refunds'],
      ['q=SAMIRA', 'refunds-eu'],
      ['q=refunds+042', 'refunds-eu', 'refunds'],
      ['q=bank+closed', 'payroll'],
      ['starter=sam', 'payroll', 'refunds'],
      ['job=refunds', 'refunds'],
      ['from=2020-03-05&to=2020-03-15', 'refunds-eu'],
      ['starter=sam&from=2020-03-05', 'payroll'],
      ['job=%00&starter=%00&q=%00'],
    ])
      expect([query, ...(await list(`/runs?${query}`, TITLE))]).toEqual([query, ...found]);
    const html = await read('/runs?starter=sam&from=2020-03-05');
    expect(html).toMatch(/href="\/runs\?tab=all&amp;starter=sam&amp;from=2020-03-05"[^>]*>All <span class="count">1</);
    expect(html).toContain('<option value="samira">');
    expect(await read('/runs?q=<i>')).toContain('matches “&lt;i&gt;”');
    expect(await read('/runs?from=2020-02-31')).toContain('This filter was ignored');
  });
});
