import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { createPersonalToken } from '../../../src/activities/approval/decision-proof.ts';
import type { Mandate } from '../../../src/client.ts';
import { createApiAccessProof } from '../../../src/client/prove-order.ts';
import { PageSettings } from '../../../src/config/page.ts';
import type { RestrictionChange } from '../../../src/policy/restriction.ts';
import { startPageServer } from '../../../src/server/server.ts';
import { createInvitation, createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import type { Changer } from '../../../src/store/approval/principals.ts';
import { openDatabase, type Store } from '../../../src/store/open.ts';
import { holdOpenWork } from '../../../src/store/operations/hold-open-work.ts';
import { describeOnEachDatabase, describeOnSqlite, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

const DAY_MS = 86_400_000;

afterEach(() => vi.useRealTimers());

const inDays = (days: number): string => new Date(Date.now() + days * DAY_MS).toISOString();
const passDays = (days: number): void => void vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + days * DAY_MS });
const byOlga = (): Changer => ({ by: 'olga', time: inDays(0) });
const cookieOf = (answer: Response): string => answer.headers.get('set-cookie')?.split(';')[0] ?? '';
const isIn = async (world: PageWorld, cookie: string): Promise<boolean> =>
  (await world.get('/me', cookie)).status === 200;

interface Device {
  readonly world: PageWorld;
  readonly store: Store;
  readonly cookie: string;
  readonly answer: Response;
  /** The personal token of the sign-in. */
  readonly token: string;
  readonly tokenId: string;
}

async function rememberDevice(store: Store, tokenDays = 90): Promise<Device> {
  const world = new PageWorld(store);
  await world.people('ana');
  const { publicKey, id, token } = createPersonalToken();
  const expiresAt = inDays(tokenDays);
  await store.tokens.issueToActivePerson({ id, principal: 'ana', label: '', publicKey, expiresAt }, byOlga());
  const answer = await world.send('/sign-in', { token, remember: 'yes' });
  return { world, store, cookie: cookieOf(answer), answer, token, tokenId: id };
}

async function sendForm({ world, cookie }: Device, path: string, fields: Record<string, string> = {}): Promise<void> {
  const [, form = ''] = /name="form" value="([^"]*)"/.exec(await (await world.get('/me', cookie)).text()) ?? [];
  await world.send(path, { form, ...fields }, cookie);
}

/** Starts and stops a server with this setting, and returns its page. */
async function restart(store: Store, rememberDevice: string): Promise<PageWorld> {
  const page = PageSettings.parse({ rememberDevice });
  const cancelStandingApproval = async (): Promise<undefined> => undefined;
  const options = { store, page, mandate: {} as Mandate, operators: undefined, cancelStandingApproval };
  await (await startPageServer(options, '127.0.0.1', 0)).close();
  return new PageWorld(store, { page });
}

describeOnSqlite('a remembered device', (fresh) => {
  it('is not signed in if its token is revoked during the sign-in', async () => {
    const { store, token, tokenId } = await rememberDevice(await openFresh(fresh));
    const saveLoginSession: Store['sessions']['saveLoginSession'] = async (session) => {
      await store.tokens.revokeWithSessions(tokenId, byOlga());
      return store.sessions.saveLoginSession(session);
    };
    const world = new PageWorld({ ...store, sessions: { ...store.sessions, saveLoginSession } });

    expect(await isIn(world, cookieOf(await world.send('/sign-in', { token, remember: 'yes' })))).toBe(false);
  });

  it('stays signed in and can decide after a weekend and a restart, for 30 days', async () => {
    const device = await rememberDevice(await openFresh(fresh));
    const other = cookieOf(await device.world.send('/sign-in', { token: device.token }));

    passDays(3);
    const world = await restart(device.store, '30d');
    const id = await world.ask({ approvers: [{ id: 'ana' }] });
    const page = await (await world.get(`/requests/${id}`, device.cookie)).text();
    const field = (name: string): string => new RegExp(`name="${name}" value="([^"]*)"`).exec(page)?.[1] ?? '';
    const decision = { digest: field('digest'), decision: field('decision'), verdict: 'approve' };
    await sendForm({ ...device, world }, `/requests/${id}`, decision);

    expect(device.answer.headers.get('set-cookie')).toMatch(/; Max-Age=2592000; Path=\/; HttpOnly; SameSite=Lax$/);
    expect(await world.votesOn(id)).toMatchObject([{ by: 'ana', verdict: 'approve' }]);
    expect(await isIn(world, other)).toBe(false);
    passDays(26.9);
    expect(await (await world.get('/me', device.cookie)).text()).toContain('remembered until');
    passDays(0.11);
    expect(await isIn(world, device.cookie)).toBe(false);
  });

  it('never outlasts the token of its sign-in', async () => {
    const { world, cookie } = await rememberDevice(await openFresh(fresh), 5);

    passDays(4.9);
    const before = await isIn(world, cookie);
    passDays(0.11);

    expect(before).toBe(true);
    expect(await isIn(world, cookie)).toBe(false);
  });

  it('keeps the choice from the invitation through the page that shows the token', async () => {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    const invitation = await createInvitation('ana', inDays(3), byOlga(), world.store);

    const welcome = await world.send('/sign-in', { token: invitation, remember: 'yes' });
    passDays(3);
    const usedLink = await world.send('/sign-in', { token: invitation }, cookieOf(welcome));

    expect(await welcome.text()).toContain('name="remember" value="yes" checked');
    expect(await isIn(world, cookieOf(welcome))).toBe(true);
    expect(await usedLink.text()).toContain('You are already signed in as <b>ana</b>');
  });

  it('stays remembered after the link of mandate open', async () => {
    const { world, store, cookie } = await rememberDevice(await openFresh(fresh));

    const answer = await world.send('/sign-in', { token: await createOneTimeSignInToken('ana', store) }, cookie);
    passDays(3);

    expect(answer.status).toBe(303);
    expect(cookieOf(answer)).toBe('');
    expect(await isIn(world, cookie)).toBe(true);
  });

  it.each<[string, (device: Device) => Promise<unknown>]>([
    ['signing out', (device) => sendForm(device, '/sign-out')],
    ['revoking its token', ({ store, tokenId }) => store.tokens.revokeWithSessions(tokenId, byOlga())],
    ['a new invitation', ({ store }) => createInvitation('ana', inDays(3), byOlga(), store)],
    [
      'disabling, even if the person is enabled again',
      async ({ store }) => {
        for (const active of [false, true]) await store.principals.update('ana', { active }, byOlga());
      },
    ],
  ])('ends with %s, and has a copy of that for a restore', async (_how, end) => {
    const device = await rememberDevice(await openFresh(fresh));
    const [session] = await device.store.sessions.listActive('ana', inDays(0));
    const copies: RestrictionChange[] = [];
    device.store.recovery.setRestrictionCopier(async (change) => void copies.push(change));
    passDays(3);

    await end(device);

    expect(await isIn(device.world, device.cookie)).toBe(false);
    expect(copies.map(({ restriction }) => restriction.subject)).toContainEqual({ kind: 'token', id: session?.token });
  });

  it('follows a shorter setting, in the list of tokens and the API too, and does not come back', async () => {
    const { store, cookie } = await rememberDevice(await openFresh(fresh));
    const world = await restart(store, '7d');
    const askApi = async (): Promise<number> => {
      const headers = { Authorization: `Bearer ${createApiAccessProof(cookie.split('=')[1] ?? '')}` };
      return (await world.app.request('/api/me', { headers })).status;
    };

    const listed = (await store.tokens.list()).find(({ label }) => label === 'remembered device');
    expect(Date.parse(listed?.expiresAt ?? '') - Date.parse(listed?.createdAt ?? '')).toBe(7 * DAY_MS);
    expect(await (await world.get('/sign-in')).text()).toContain('Remember this device for 7 days');
    passDays(6.9);
    expect(await askApi()).toBe(200);
    expect(await isIn(world, cookie)).toBe(true);
    passDays(0.11);
    expect(await askApi()).toBe(401);
    expect(await isIn(world, cookie)).toBe(false);
    expect(await isIn(await restart(store, '30d'), cookie)).toBe(false);
  });

  it('has the usual limits if the operator switches it off', async () => {
    const { store, cookie, token } = await rememberDevice(await openFresh(fresh));
    const world = await restart(store, 'never');
    const later = cookieOf(await world.send('/sign-in', { token, remember: 'yes' }));

    expect(await (await world.get('/sign-in')).text()).not.toContain('Remember');
    expect(await isIn(world, cookie)).toBe(true);
    expect(await isIn(world, later)).toBe(true);
    passDays(0.05);
    expect(await isIn(world, cookie)).toBe(false);
    expect(await isIn(world, later)).toBe(false);
  });

  it.each(['31d', '10m', '7', 7, false, 'always'])('refuses the setting %j', (rememberDevice) => {
    expect(PageSettings.safeParse({ rememberDevice }).error?.issues).toMatchObject([
      { path: ['rememberDevice'], message: expect.stringContaining('from 1h to 30d, or never') },
    ]);
  });

  it('is forgotten by a restore, which may have lost its sign-out', async () => {
    const empty = await fresh();
    const { world, cookie } = await rememberDevice(await empty.open());
    const database = await openDatabase(empty.location);
    onTestFinished(() => database.close());
    passDays(3);

    await holdOpenWork(database, inDays(-2), 'olga');

    expect(await isIn(world, cookie)).toBe(false);
  });

  it('is forgotten when Mandate finds that its database was set back', async () => {
    const { world, store, cookie } = await rememberDevice(await openFresh(fresh));
    const lost = { id: 'approval/a1', runId: 'r1', type: 'approval', closedAt: inDays(0) } as const;
    passDays(3);

    await store.recovery.saveComparison({ namespace: 'default', until: undefined, lost: [lost] });

    expect(await isIn(world, cookie)).toBe(false);
  });
});

describeOnEachDatabase('the retention of sessions', (fresh) => {
  it('keeps a remembered device until it ends', async () => {
    const { world, store, cookie } = await rememberDevice(await openFresh(fresh));
    const prune = async (): Promise<number> => {
      const options = { isDryRun: false, nowMs: Date.now() };
      return (await store.pruning.pruneSessions({ from: '', before: inDays(-1) }, options)).sessions;
    };

    passDays(10);
    expect(await prune()).toBe(0);
    expect(await isIn(world, cookie)).toBe(true);
    await store.principals.update('ana', { active: false }, byOlga());
    passDays(3);
    expect(await prune()).toBe(1);
  });
});
