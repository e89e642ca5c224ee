import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { PageSettings } from '../../../src/config/page.ts';
import { roleOf } from '../../../src/policy/roles.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { CLIENT, startOpenIdProvider, type OpenIdProvider } from '../../support/open-id-provider.ts';
import { PageWorld } from '../../support/page-world.ts';

const PAGE = 'http://localhost';
const BY = { by: 'root', time: '2026-03-01T09:00:00.000Z' };
const ANA = {
  email: 'Ana@example.org',
  email_verified: true,
  groups: ['owners'],
  preferred_username: 'ana',
};

let provider: OpenIdProvider;
beforeAll(async () => {
  provider = await startOpenIdProvider(`${PAGE}/sign-in/callback`);
  provider.accounts.set('s-ana', ANA);
  // Entra sends this for members of more than 200 groups.
  provider.accounts.set('s-many', {
    ...ANA,
    groups: undefined,
    _claim_names: { groups: 'src1' },
    _claim_sources: { src1: { endpoint: 'https://graph.example/groups' } },
  });
  provider.accounts.set('s-mallory', { ...ANA, email_verified: false });
  provider.accounts.set('s-odd', { ...ANA, groups: [{ name: 'audit' }] });
  // Keycloak sends the path of a group, Entra a special claim, Google the domain of a Workspace.
  provider.accounts.set('s-keycloak', { ...ANA, groups: ['/audit', '/Domain Users', '/eng/ops'] });
  provider.accounts.set('s-entra', { email: 'Ana@example.org', xms_edov: '1', groups: ['6f9b2b3c-0000-4000-8000-1'] });
  provider.accounts.set('s-google', { ...ANA, hd: 'example.org' });
});
afterAll(() => provider.stop());
afterEach(() => vi.useRealTimers());

describeOnSqlite('signing in with a provider', (fresh) => {
  const open = async (more: object = {}, secret = CLIENT.secret, roles: object = {}): Promise<PageWorld> => {
    const signIn = { issuer: provider.issuer, clientId: CLIENT.clientId, groupsClaim: 'groups', newPeople: true };
    const scopes = ['openid', 'email', 'profile'];
    const page = PageSettings.parse({ url: PAGE, signIn: { ...signIn, scopes, ...more } });
    return new PageWorld(await openFresh(fresh), { page, signInSecret: secret, ...roles });
  };

  /** As far as the provider sends the browser back: to which address, and with which cookie. */
  const signedIn = async (world: PageWorld, account: string): Promise<Back> => {
    const begun = await world.get('/sign-in/provider?next=%2Fruns');
    const back = await provider.signIn(begun.headers.get('location') ?? '', account);
    return { path: back.pathname + back.search, cookie: cookieOf(begun) };
  };
  const end = async (world: PageWorld, account: string): Promise<Response> => {
    const { path, cookie } = await signedIn(world, account);
    return world.get(path, cookie);
  };

  it('makes a person at the first sign-in, whose groups are those of the last one', async () => {
    const world = await open();

    const first = await end(world, 's-ana');
    const before = await world.store.principals.get('ana@example.org');
    provider.accounts.set('s-ana', { ...ANA, groups: ['ops'] });
    await end(world, 's-ana');
    provider.accounts.set('s-ana', ANA);

    expect(first.status).toBe(303);
    expect(first.headers.get('location')).toBe('/runs');
    expect(before).toMatchObject({ kind: 'person', email: 'Ana@example.org', groups: ['owners'] });
    expect((await world.store.principals.get('ana@example.org'))?.groups).toEqual(['ops']);
    expect(await (await world.get('/me', cookieOf(first))).text()).toContain('<b>ana@example.org</b>');
    expect(world.events).toContainEqual(expect.objectContaining({ message: 'signed in', person: 'ana@example.org' }));
  });

  it('reads the groups of Keycloak by their real names, so that an auditor stays one', async () => {
    const world = await open({}, CLIENT.secret, { auditors: [{ group: 'audit' }] });

    const session = cookieOf(await end(world, 's-keycloak'));

    expect((await world.store.principals.get('ana@example.org'))?.groups).toEqual(['Domain Users', 'audit', 'eng/ops']);
    expect(await (await world.get('/stop', session)).text()).not.toContain('<form method="post" action="/stop"');
  });

  it('knows an address that Microsoft Entra ID has verified', async () => {
    const world = await open();

    const answer = await end(world, 's-entra');

    expect(answer.status).toBe(303);
    expect(await world.store.principals.get('ana@example.org')).toMatchObject({ email: 'Ana@example.org' });
  });

  it('gives people who sign up the least rights, and takes those of the required domain only', async () => {
    const world = await open({ requiredClaims: { hd: 'example.org' } });

    await end(world, 's-google');
    const ana = await world.store.principals.get('ana@example.org');

    expect(ana && roleOf(ana, { operators: undefined })).toBe('person');
  });

  it('is the sign-in of the person whom an operator has linked with the account', async () => {
    const world = await open({ newPeople: false });
    await world.people('ben');

    const refused = await end(world, 's-mallory');
    const linked = await world.store.identities.linkAccount(
      { issuer: provider.issuer, subject: 's-mallory' },
      'ben',
      BY,
    );
    const session = cookieOf(await end(world, 's-mallory'));

    expect(await refused.text()).toContain('mandate people link PERSON s-mallory');
    expect(linked).toBe('linked');
    expect(await (await world.get('/me', session)).text()).toContain('<b>ben</b>');
  });

  it('refuses a sign-in with fewer scopes than configured', async () => {
    const world = await open();
    await end(world, 's-ana');
    const begun = await world.get('/sign-in/provider');
    const address = (begun.headers.get('location') ?? '').replace('+profile', '');

    const back = await provider.signIn(address, 's-ana');
    const answer = await world.get(back.pathname + back.search, cookieOf(begun));

    expect(answer.status).toBe(403);
    expect(await answer.text()).toContain('did not send your groups');
    expect((await world.store.principals.get('ana@example.org'))?.groups).toEqual(['owners']);
  });

  it('identifies people by their verified address only', async () => {
    const world = await open({ newPeople: false, idClaim: 'preferred_username' });
    await world.people('ana', 'ben');
    await world.store.principals.update('ben', { email: 'ana@example.org' }, BY);

    const ben = await end(world, 's-ana');
    const mallory = await end(world, 's-mallory');

    expect(await (await world.get('/me', cookieOf(ben))).text()).toContain('<b>ben</b>');
    // People choose these names themselves.
    expect(mallory.status).toBe(403);
    expect(await mallory.text()).toContain('The name ana belongs to another account');
  });

  it.each<[string, object, string, string]>([
    ['has no verified address', {}, 's-mallory', 'no verified email address'],
    [
      'has an account of another domain',
      { requiredClaims: { hd: 'example.org' } },
      's-ana',
      'sign-in provider must send hd = example.org',
    ],
    ['has an invalid group', {}, 's-odd', 'an invalid group name in the claim groups'],
    [
      'is of an unknown person, where new people are not allowed',
      { newPeople: false },
      's-ana',
      'have a Mandate account yet',
    ],
    ['has more groups than the provider lists', {}, 's-many', 'configure the provider to send fewer'],
    ['is of a deactivated person', {}, 's-ana', 'Your account is deactivated'],
  ])('refuses a sign-in that %s', async (what, more, account, fault) => {
    const world = await open(more);
    if (what === 'is of a deactivated person') {
      await end(world, account);
      await world.store.principals.update('ana@example.org', { active: false }, BY);
    }

    const answer = await end(world, account);

    expect(answer.status).toBe(403);
    expect(await answer.text()).toContain(fault);
    expect(cookieOf(answer)).toBe('');
  });

  it.each<[string, (back: Back) => Partial<Back>]>([
    ['another state', ({ path }) => ({ path: path.replace('state=', 'state=x') })],
    ['another nonce', ({ cookie }) => ({ cookie: cookie.replace('nonce%22%3A%22', '$&x') })],
    ['another code verifier', ({ cookie }) => ({ cookie: cookie.replace('verifier%22%3A%22', '$&x') })],
    ['another issuer', ({ path }) => ({ path: path.replace(/iss=[^&]*/, 'iss=https%3A%2F%2Fevil.example') })],
    ['nothing begun in this browser', () => ({ cookie: '' })],
  ])('ends nothing with %s', async (_what, change) => {
    const world = await open();
    const back = await signedIn(world, 's-ana');

    const answer = await world.get(...parts({ ...back, ...change(back) }));

    expect(answer.status).toBe(403);
    expect(cookieOf(answer)).toBe('');
    expect(world.events).toMatchObject([{ level: 'WARN', message: 'sign-in refused' }]);
  });

  it('ends once, and in time', async () => {
    const world = await open();
    const back = await signedIn(world, 's-ana');
    const late = await signedIn(world, 's-ana');

    const first = await world.get(...parts(back));
    const again = await world.get(...parts(back));
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 2 * 60_000 });
    const tooLate = await world.get(...parts(late));

    expect(first.status).toBe(303);
    expect(again.status).toBe(403);
    expect(tooLate.status).toBe(403);
    expect(await again.text()).toContain('has expired or was already used');
  });

  it('does not start from a link on another site', async () => {
    const world = await open();
    const headers = { 'sec-fetch-site': 'cross-site' };

    const answer = await world.app.request('/sign-in/provider?next=%2Fruns', { headers });

    expect(answer.headers.get('location')).toBe('/sign-in?next=%2Fruns');
  });

  it('says that the provider is away, and leaves the other way in', async () => {
    const world = await open({ issuer: 'http://127.0.0.1:9' });
    const wrong = await open({}, 'another secret');

    const away = await world.get('/sign-in/provider');
    const misconfigured = await end(wrong, 's-ana');

    for (const [answer, text] of [
      [away, 'responding properly'],
      [misconfigured, 'MANDATE_SIGN_IN_SECRET'],
    ] as const) {
      const page = await answer.text();
      expect(answer.status).toBe(503);
      expect(page).toContain(text);
      expect(page).toContain('Your personal token');
    }
    expect(wrong.events).toMatchObject([{ why: expect.stringContaining('invalid_client') }]);
  });
});

interface Back {
  readonly path: string;
  readonly cookie: string;
}

function parts({ path, cookie }: Back): [string, string] {
  return [path, cookie];
}

function cookieOf(answer: Response): string {
  const set = answer.headers.getSetCookie().filter((each) => !each.includes('Max-Age=0'));
  return set.map((each) => each.split(';')[0]).join('; ');
}
