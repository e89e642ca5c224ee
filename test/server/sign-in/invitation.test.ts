import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createInvitation, findTokenOwner } from '../../../src/server/sign-in/session.ts';
import { openStore } from '../../../src/store/open.ts';

it('revokes an invitation when its person is invited again', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-invitation-'));
  const store = await openStore({ file: join(folder, 'mandate.db') });
  onTestFinished(() => store.close().then(() => rmSync(folder, { recursive: true })));
  await store.migrate();
  const changer = { by: 'olga', time: new Date().toISOString() };
  const invite = (id: string): Promise<string> =>
    createInvitation(id, new Date(Date.now() + 86_400_000).toISOString(), changer, store);
  for (const id of ['ada', 'bob']) await store.principals.add({ id, kind: 'person', groups: [], email: null }, changer);

  const tokens = [await invite('ada'), await invite('bob'), await invite('ada')];

  const owners = await Promise.all(tokens.map((token) => findTokenOwner(token, store)));
  expect(owners.map((owner) => owner?.id)).toEqual([undefined, 'bob', 'ada']);
});
