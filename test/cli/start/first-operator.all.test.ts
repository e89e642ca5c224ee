import { expect, it, onTestFinished } from 'vitest';
import { inviteFirstOperator } from '../../../src/cli/start/first-operator.ts';
import { getStoreLocation } from '../../../src/config/config.ts';
import { INVITATION } from '../../../src/contract/approval/principal.ts';
import { createOneTimeSignInToken, findTokenOwner } from '../../../src/server/sign-in/session.ts';
import { openStore } from '../../../src/store/open.ts';
import { createServerFolder } from './server-folder.ts';

const BY = { by: 'olga', time: new Date().toISOString() };

async function prepare(settings = '') {
  const server = createServerFolder();
  server.write('mandate.yaml', settings);
  const { config } = await server.plan();
  const store = await openStore(getStoreLocation(config));
  onTestFinished(() => store.close());
  await store.migrate();
  return {
    store,
    printed: server.printed,
    invite: (id?: string) => inviteFirstOperator(config, id),
    add: (id: string, fields = {}) =>
      store.principals.add({ id, kind: 'person', groups: [], email: null, ...fields }, BY),
    addExpiredToken: (principal: string) =>
      store.tokens.issueToActivePerson(
        { id: principal, principal, label: '', publicKey: 'key', expiresAt: BY.time },
        BY,
      ),
  };
}

it.each(['ada', 'adda'])('replaces the link that the last start printed for %s', async (earlier) => {
  const { store, invite } = await prepare();

  const [first = '', second = ''] = [await invite(earlier), await invite('ada')];

  expect(await findTokenOwner(first, store)).toBeUndefined();
  const owner = await findTokenOwner(second, store);
  expect(owner).toMatchObject({ id: 'ada', signedUpWith: null });
  expect(Date.parse(owner?.expiresAt ?? '')).toBeLessThanOrEqual(Date.now() + 3_600_000);
});

it('adds and invites nobody once any operator has had a token, even a deactivated one', async () => {
  const { store, add, addExpiredToken, invite } = await prepare();
  await add('olga');
  await addExpiredToken('olga');
  expect(await invite('olga')).toBeUndefined();

  await store.principals.update('olga', { active: false }, BY);

  expect(await invite('ada')).toBeUndefined();
  expect(await store.principals.get('ada')).toBeUndefined();
});

it("counts neither an approver's token nor an operator's unused link", async () => {
  const { store, add, addExpiredToken, invite } = await prepare();
  await add('ben', { signedUpWith: INVITATION });
  await addExpiredToken('ben');
  await add('olga');
  await createOneTimeSignInToken('olga', store);

  expect(await invite('ada')).toBeDefined();
});

it('only invites an active operator, and says why not', async () => {
  const { store, add, invite, printed } = await prepare('operators: [{ id: olga }, { id: bot }]');
  await add('bot', { kind: 'agent' });
  await add('olga');
  await store.principals.update('olga', { active: false }, BY);

  for (const id of ['ada', 'bot', 'olga', undefined]) expect(await invite(id)).toBeUndefined();

  expect(printed()).toMatch(/ada isn't an operator.*bot isn't a person.*olga is deactivated.*--operator NAME/s);
  expect(await store.principals.get('ada')).toBeUndefined();
});
