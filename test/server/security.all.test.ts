import { afterEach, expect, it, vi } from 'vitest';
import { PageSettings } from '../../src/config/page.ts';
import { createPersonalToken } from '../../src/activities/approval/decision-proof.ts';
import { createApiAccessProof } from '../../src/client/prove-order.ts';
import { createOneTimeSignInToken } from '../../src/server/sign-in/session.ts';
import { describeOnSqlite, openFresh } from '../support/databases.ts';
import { PageWorld } from '../support/page-world.ts';

const MINUTE = 60_000;
const HTTPS = { page: PageSettings.parse({ url: 'https://mandate.example.org' }) };

afterEach(() => vi.useRealTimers());

/** What OWASP ASVS 5 asks of such a page at level 2, by its chapters. */
describeOnSqlite('the security of the page', (fresh) => {
  const open = async (options: ConstructorParameters<typeof PageWorld>[1] = {}): Promise<PageWorld> => {
    const world = new PageWorld(await openFresh(fresh), options);
    await world.people('ana', 'ben');
    return world;
  };
  const later = (minutes: number): void => {
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + minutes * MINUTE });
  };
  const isIn = async (world: PageWorld, cookie: string): Promise<boolean> =>
    (await world.get('/me', cookie)).status === 200;
  const formOf = async (world: PageWorld, cookie: string): Promise<string> =>
    /name="form" value="([^"]*)"/.exec(await (await world.get('/me', cookie)).text())?.[1] ?? '';
  const personalToken = async (world: PageWorld, person: string): Promise<{ token: string; id: string }> => {
    const { publicKey, ...made } = createPersonalToken();
    const expiresAt = new Date(Date.now() + 90 * 24 * 60 * MINUTE).toISOString();
    const by = { by: 'root', time: new Date().toISOString() };
    await world.store.tokens.issueToActivePerson(
      { id: made.id, principal: person, label: '', publicKey, expiresAt },
      by,
    );
    return made;
  };

  // V3: browsers
  it.each([
    [
      'content-security-policy',
      /^default-src 'none'; style-src 'self'; font-src 'self'; script-src 'self'; connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'$/,
    ],
    ['strict-transport-security', /^max-age=31536000; includeSubDomains$/],
    ['x-content-type-options', /^nosniff$/],
    ['referrer-policy', /^same-origin$/],
    ['cross-origin-opener-policy', /^same-origin$/],
    ['cross-origin-resource-policy', /^same-origin$/],
    ['cache-control', /^no-store$/],
    ['content-type', /^text\/html; charset=UTF-8$/],
  ])('sends the header %s', async (name, value) => {
    expect((await (await open()).get('/sign-in')).headers.get(name)).toMatch(value);
  });

  it('hides the session cookie from scripts and other hosts', async () => {
    const world = await open(HTTPS);

    const answer = await world.send('/sign-in', { token: await createOneTimeSignInToken('ana', world.store) });

    expect(answer.headers.get('set-cookie')).toMatch(
      /^__Host-mandate_session=mdt_\w+[^;]*; Max-Age=43200; Path=\/; HttpOnly; Secure; SameSite=Lax$/,
    );
  });

  it.each(['//evil.example', '/\\evil.example', 'https://evil.example', '/..//evil.example', '/\t/evil.example', 'x'])(
    'never redirects to %j',
    async (next) => {
      const world = await open();

      const answer = await world.send('/sign-in', { token: await createOneTimeSignInToken('ana', world.store), next });

      expect(answer.headers.get('location')).toBe('/inbox');
    },
  );

  it('escapes the text of agents, and reveals hidden characters', async () => {
    const world = await open();
    const action = { kind: 'post', target: {}, payload: { text: '<b>Hi</b> \u202Eana' } };
    const id = await world.ask({ action, approvers: [{ id: 'ana' }] });

    const page = await (await world.get(`/requests/${id}`, await world.signIn('ana'))).text();

    expect(page).toContain('&lt;b&gt;Hi&lt;/b&gt;');
    expect(page).toContain('U+202E');
    expect(page).not.toContain('\u202E');
  });

  it('changes nothing with GET requests', async () => {
    const world = await open();
    const ana = await world.signIn('ana');
    const before = await world.store.ledger.getLastEntry();

    for (const path of [
      '/sign-out',
      '/stop?order=stop',
      '/limits?order=pause',
      '/runs/r1?order=cancel',
      '/sign-in#x',
    ]) {
      await world.get(path, ana);
    }

    expect(await world.store.ledger.getLastEntry()).toEqual(before);
    expect(await isIn(world, ana)).toBe(true);
  });

  // V7: sessions
  it('ends a session after an hour without use, and after 12 hours', async () => {
    const world = await open();
    const [ana, ben] = [await world.signIn('ana'), await world.signIn('ben')];

    const stays = [];
    const polls = [];
    for (let minutes = 0; minutes <= 12 * 60; minutes += 55) {
      stays.push(await isIn(world, ana));
      // Requests that an open page sends by itself do not extend the session.
      await world.app.request('/me', { headers: { cookie: ben, 'sec-fetch-dest': 'empty' } });
      // Without TLS, browsers do not send that header.
      polls.push((await world.app.request('/me', { headers: { cookie: ben, 'x-live-update': '1' } })).status);
      later(55);
    }

    expect(stays).toEqual(stays.map(() => true));
    expect(await isIn(world, ana)).toBe(false);
    expect(await isIn(world, ben)).toBe(false);
    expect(stays).toHaveLength(14);
    expect(polls.slice(0, 3)).toEqual([200, 200, 303]);
  });

  it('refuses proofs of an idle session', async () => {
    const world = await open();
    const [, token = ''] = (await world.signIn('ana')).split('=');
    const ask = async (): Promise<number> => {
      const headers = { Authorization: `Bearer ${createApiAccessProof(token)}` };
      return (await world.app.request('/api/me', { headers })).status;
    };

    const before = await ask();
    later(61);

    expect(before).toBe(200);
    expect(await ask()).toBe(401);
    expect(await world.store.sessions.listActive('ana', new Date().toISOString())).toEqual([]);
  });

  it('signs out of one session or of all', async () => {
    const world = await open();
    const [here, there, bens] = [await world.signIn('ana'), await world.signIn('ana'), await world.signIn('ben')];

    await world.send('/sign-out', { form: await formOf(world, here) }, here);
    const afterOne = await Promise.all([here, there, bens].map((each) => isIn(world, each)));
    const again = await world.signIn('ana');
    await world.send('/sign-out', { form: await formOf(world, again), session: 'all' }, again);

    expect(afterOne).toEqual([false, true, true]);
    expect(await Promise.all([again, there, bens].map((each) => isIn(world, each)))).toEqual([false, false, true]);
  });

  it('ends the sessions of deactivated people and revoked tokens', async () => {
    const world = await open();
    const { token, id } = await personalToken(world, 'ana');
    const ana = (await world.send('/sign-in', { token })).headers.get('set-cookie')?.split(';')[0] ?? '';
    const ben = await world.signIn('ben');
    const by = { by: 'root', time: new Date().toISOString() };
    const before = await Promise.all([ana, ben].map((each) => isIn(world, each)));

    await world.store.tokens.revokeWithSessions(id, by);
    await world.store.principals.update('ben', { active: false }, by);

    expect(before).toEqual([true, true]);
    expect(await Promise.all([ana, ben].map((each) => isIn(world, each)))).toEqual([false, false]);
  });

  it('keeps one session per browser, which is no personal token', async () => {
    const world = await open();
    const first = await world.signIn('ana');
    const [, session = ''] = first.split('=');

    const prolonged = await world.send('/sign-in', { token: session });
    const second = await world.send('/sign-in', { token: await createOneTimeSignInToken('ana', world.store) }, first);
    const { token } = await personalToken(world, 'ana');

    expect(prolonged.status).toBe(403);
    expect(second.status).toBe(303);
    expect(await isIn(world, first)).toBe(false);
    expect(await isIn(world, `mandate_session=${token}`)).toBe(false);
  });

  // V2 and V6: how often
  it('limits sign-in attempts by the address behind trusted proxies', async () => {
    const world = await open({ page: PageSettings.parse({ proxies: ['10.0.0.0/8'] }) });
    const tryFrom = async (peer: string, forwarded: string): Promise<number> => {
      const headers = { 'sec-fetch-site': 'same-origin', 'x-forwarded-for': forwarded };
      const env = { incoming: { socket: { remoteAddress: peer } } };
      const body = new URLSearchParams({ token: 'mdt_guess' });
      return (await world.app.request('/sign-in', { method: 'POST', headers, body }, env)).status;
    };

    const tries = [];
    for (let n = 0; n <= 30; n++) tries.push(await tryFrom('10.0.0.1', `${n}.1.1.1, 9.9.9.9`));

    expect(tries).toEqual([...Array<number>(30).fill(403), 429]);
    expect(await tryFrom('10.0.0.1', '9.9.9.8')).toBe(403);
    // The headers of unknown proxies are ignored.
    expect(await tryFrom('9.9.9.9', '8.8.8.8')).toBe(429);
  });

  it('limits the requests of each person and program, not of their address', async () => {
    const world = await open({
      mostAMinute: { 'with a session': 3, 'by the API': 3, 'failed sign-in': 3, 'without a session': 10 },
    });
    const [ana, ben] = [await world.signIn('ana'), await world.signIn('ben')];
    const { token } = await personalToken(world, 'ana');
    const statuses = async (path: string, headers: Record<string, string> = {}): Promise<number[]> => {
      const answers = [];
      for (let n = 0; n < 4; n++) answers.push(await world.app.request(path, { headers }));
      expect(Number(answers.at(-1)?.headers.get('retry-after'))).toBeGreaterThan(0);
      return answers.map(({ status }) => status);
    };

    expect(await statuses('/me', { cookie: ana })).toEqual([200, 200, 200, 429]);
    expect(await statuses('/api/me')).toEqual([401, 401, 401, 429]);
    expect(await statuses('/api/me', { Authorization: `Bearer ${createApiAccessProof(token)}` })).toEqual([
      200, 200, 200, 429,
    ]);
    expect(await isIn(world, ben)).toBe(true);
    const guesses = [];
    for (let n = 0; n < 4; n++) guesses.push((await world.send('/sign-in', { token: 'mdt_guess' })).status);
    expect(guesses).toEqual([403, 403, 403, 429]);
    expect((await world.send('/sign-in', { token })).status).toBe(303);
  });

  it('refuses other sites that load its pages as pictures', async () => {
    const world = await open({ mostAMinute: { 'without a session': 1 } });
    const load = (site: string, dest: string): Promise<Response> => {
      const headers = { 'sec-fetch-site': site, 'sec-fetch-dest': dest };
      return Promise.resolve(world.app.request('/sign-in/1.png', { headers }));
    };

    const pictures = [await load('cross-site', 'image'), await load('cross-site', 'iframe')];

    expect(pictures.map(({ status }) => status)).toEqual([403, 403]);
    expect((await world.get('/sign-in')).status).toBe(200);
  });

  // V16: logs and error texts
  it('hides the cause of an error from viewers', async () => {
    const world = await open();
    const ana = await world.signIn('ana');
    vi.spyOn(world.store.requests, 'countLists').mockRejectedValue(new Error('password of the database: hunter2'));

    const answer = await world.get('/inbox', ana);

    expect(answer.status).toBe(503);
    expect(await answer.text()).not.toContain('database');
    expect(world.events.at(-1)).toMatchObject({
      level: 'ERROR',
      path: '/inbox',
      error: expect.stringContaining('Error'),
    });
  });

  it('logs refusals', async () => {
    const world = await open({ operators: [{ id: 'ben' }] });
    const ana = await world.signIn('ana');

    await world.send('/sign-in', { token: 'mdt_guess' });
    await world.send('/stop', { form: await formOf(world, ana) }, ana);
    await world.send('/stop', { form: 'x' }, ana);

    expect(world.events.map(({ message, person }) => [message, person])).toEqual([
      ['signed in', 'ana'],
      ['sign-in refused', undefined],
      ['refused', 'ana'],
      ['refused', 'ana'],
    ]);
  });

  it('announces a change to each page that connects, which may have missed one', async () => {
    const world = await open();
    const { body } = await world.get('/events', await world.signIn('ana'));
    const events = body!.pipeThrough(new TextDecoderStream()).getReader();

    expect((await events.read()).value).toMatch(/^event: changed$/m);
    await events.cancel();
  });

  it('closes the stream of changes after 15 minutes', async () => {
    const world = await open();
    const ana = await world.signIn('ana');
    vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] });
    const told = (await world.get('/events', ana)).text();

    await vi.advanceTimersByTimeAsync(15 * MINUTE);

    expect((await told).match(/^event: quiet$/gm)?.length).toBeGreaterThan(30);
  });

  it('logs errors of the API', async () => {
    // This server has no `mandate`.
    const world = await open({ mandate: undefined as never });
    const headers = { Authorization: `Bearer ${createApiAccessProof((await personalToken(world, 'ana')).token)}` };

    const answer = await world.app.request('/api/schedules', { headers });

    expect(answer.status).toBe(503);
    expect(await answer.text()).toEqual(expect.not.stringContaining('undefined'));
    expect(world.events).toMatchObject([
      { level: 'ERROR', path: '/api/schedules', error: expect.stringContaining('TypeError') as string },
    ]);
  });

  it('logs broken streams of the API', async () => {
    const world = await open();
    const headers = { Authorization: `Bearer ${createApiAccessProof((await personalToken(world, 'ana')).token)}` };
    vi.spyOn(world.store.ledger, 'listEntries').mockRejectedValue(new Error('away'));

    const answer = await world.app.request('/api/requests/events', { headers });

    expect(answer.status).toBe(200);
    expect(await answer.text()).toBe('');
    expect(world.events).toMatchObject([
      { level: 'ERROR', path: '/api/requests/events', error: expect.stringContaining('away') as string },
    ]);
  });
});
