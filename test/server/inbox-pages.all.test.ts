import { expect, it } from 'vitest';
import { readInboxPage } from '../../src/server/inbox-pages.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { openOn } from '../support/requests.ts';

describeOnEachDatabase('the pages of the inbox', (fresh) => {
  it.each([1, 2, 3])('have each request once, although urgent ones arrive in between (%i a page)', async (limit) => {
    const store = await openFresh(fresh);
    const ask = (title: string, hours: number, id = 'ana'): Promise<unknown> =>
      openOn(store, { title, timeoutSeconds: hours * 3_600, approvers: [{ id }] });
    for (const hours of [10, 11, 12, 13]) await ask(`old ${hours}`, hours);
    let page = await readInboxPage(store, { who: 'ana', limit });
    const rows = [...page.rows];
    await ask('urgent', 2);
    await ask('of ben', 2, 'ben');
    await ask('more urgent', 1);
    await ask('late', 20);

    while (page.next !== undefined) {
      page = await readInboxPage(store, { who: 'ana', limit }, page.next);
      rows.push(...page.rows);
    }

    const titles = rows.map(({ title }) => title);
    expect(titles.toSorted()).toEqual(['late', 'more urgent', 'old 10', 'old 11', 'old 12', 'old 13', 'urgent']);
  });
});
