import { expect, it } from 'vitest';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

const FORM = {
  form: 'old',
  verdict: 'reject',
  reason: 'wrong </textarea> campaign',
  'edit.text': 'On Tuesday',
  'edit.skip': 'ticks',
};

describeOnSqlite('a session of the page', (fresh) => {
  async function open(): Promise<PageWorld> {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    return world;
  }

  it.each([
    ['has ended', false, 401],
    ['was replaced in another tab', true, 403],
  ])('that %s says that a decision was not recorded, and keeps its text', async (_what, isSignedIn, status) => {
    const world = await open();
    const id = await world.ask({});

    const answer = await world.send(`/requests/${id}`, FORM, isSignedIn ? await world.signIn('ana') : '');

    const page = await answer.text();
    expect(answer.status).toBe(status);
    expect(page).toContain('Your decision was not recorded');
    expect(page).toContain('>wrong &lt;/textarea&gt; campaign</textarea>');
    expect(page).toContain('>On Tuesday</textarea>');
    expect(page).not.toContain('>ticks<');
    expect(await world.votesOn(id)).toEqual([]);
  });

  it('keeps the text of a form when the server fails', async () => {
    // This world can't reach Temporal, so it can't record an outcome.
    const world = await open();
    const cookie = await world.signIn('ana');
    const [, form = ''] = /name="form" value="([^"]*)"/.exec(await (await world.get('/me', cookie)).text()) ?? [];

    const answer = await world.send('/unknown/a1', { form, outcome: 'happened', reason: 'Bank statement' }, cookie);

    expect(answer.status).toBe(503);
    expect(await answer.text()).toMatch(/may still have taken effect.*>Bank statement<\/textarea>/s);
  });

  it('has a cookie of its own for each installation', async () => {
    const worlds = [await open(), await open()];
    const cookies = await Promise.all(worlds.map((world) => world.signIn('ana')));
    // A browser keeps one cookie of each name for all ports of a host.
    const jar = [...new Map(cookies.map((cookie) => [cookie.split('=')[0], cookie])).values()].join('; ');

    const answers = await Promise.all(worlds.map((world) => world.get('/me', jar)));

    expect(answers.map(({ status }) => status)).toEqual([200, 200]);
    expect((await new PageWorld(worlds[0]!.store).get('/me', jar)).status).toBe(200);
  });
});
