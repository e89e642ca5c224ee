import { beforeEach, expect, it } from 'vitest';
import { describeOnSqlite } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

const SEARCH = '/inbox?tab=all&q=a%26b';

describeOnSqlite('a request that was opened from a search', (fresh) => {
  let world: PageWorld;
  let session: string;
  let remembered: string;
  let id: string;
  let path: string;
  beforeEach(async () => {
    world = new PageWorld(await (await fresh()).open());
    await world.store.migrate();
    await world.people('ana');
    id = await world.ask({ title: 'For a&b', irreversible: false });
    await world.ask({ title: 'Another' });
    [session, remembered, path] = [await world.signIn('ana'), '', `/requests/${id}`];
  });

  const visit = async (to: string, from: string, form?: Record<string, string>): Promise<Response> => {
    const origin = 'http://localhost';
    const headers = { cookie: `${session}; ${remembered}`, origin, referer: new URL(from, origin).href };
    const answer = await world.app.request(to, {
      headers,
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    });
    remembered = answer.headers.get('set-cookie')?.split(';')[0] ?? remembered;
    return answer;
  };
  const readBackLink = async (from: string): Promise<string | undefined> =>
    /class="top-back" href="([^"]*)"/.exec(await (await visit(path, from)).text())?.[1]?.replaceAll('&amp;', '&');
  const fillRejection = async (): Promise<Record<string, string>> => {
    const html = await (await visit(path, SEARCH)).text();
    const fields = [...html.matchAll(/name="(form|digest|decision)" value="([^"]*)"/g)];
    return {
      ...Object.fromEntries(fields.map(([, name = '', value = '']) => [name, value])),
      verdict: 'reject',
      reason: 'no',
    };
  };

  it('links back to it, until the viewer comes from elsewhere', async () => {
    expect(await readBackLink(SEARCH)).toBe(SEARCH);
    expect(await readBackLink(`${path}/confirm`)).toBe(SEARCH);
    expect(await readBackLink('/inbox')).toBe('/inbox');
    expect(await readBackLink(path)).toBe('/inbox');
  });

  it('returns to it after a decision', async () => {
    const answer = await visit(path, path, await fillRejection());

    expect(answer.headers.get('location')).toBe(`${SEARCH}&decided=${id}`);
  });

  it('returns to it after a decision in the list', async () => {
    const form = await fillRejection();
    const answer = await visit(SEARCH, SEARCH, { ...form, request: `${id} ${form['digest']}` });

    expect(answer.headers.get('location')).toBe(`${SEARCH}&decided=${id}`);
  });

  it('only leads to its own inbox', async () => {
    expect(await readBackLink(`https://other.example${SEARCH}&next=x`)).toBe(SEARCH);
    remembered = remembered.replace(/=.*/, '=//other.example/?q=a');
    expect(await readBackLink(path)).toBe('/inbox');
  });
});
