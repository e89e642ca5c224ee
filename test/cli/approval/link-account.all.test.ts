import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { GITHUB_ISSUER } from '../../../src/contract/github-login.ts';
import { openStore, type Store } from '../../../src/store/open.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let cli: Cli;
let store: Store;
beforeAll(async () => {
  cli = await openCli();
  store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
  const by = { by: 'root', time: new Date().toISOString() };
  for (const id of ['ana', 'ben']) await store.principals.add({ id, kind: 'person', groups: [], email: null }, by);
});
afterAll(async () => {
  await store.close();
  await cli.remove();
});

const link = (...args: string[]): Promise<unknown> => cli.json(['people', 'link', ...args, '--github']);
const refusalOf = async (...args: string[]): Promise<unknown> =>
  JSON.parse((await cli.run(['people', 'link', ...args, '--github', '--json'])).stderr).error;
const ownerOf = (subject: string): Promise<unknown> => store.identities.findPerson({ issuer: GITHUB_ISSUER, subject });

it('links several logins with a person, each with one person, and records the changes', async () => {
  expect(await link('ana', '@Ana-Smith')).toMatchObject({ outcome: 'linked', subject: 'ana-smith' });
  expect(await link('ana', 'ana_acme')).toMatchObject({ outcome: 'linked' });
  expect(await refusalOf('ben', 'ANA-smith')).toMatchObject({ type: 'AccountLinked' });
  expect(await link('ben', 'ana-smith', '--remove')).toMatchObject({ outcome: 'unchanged' });
  expect(await link('ana', 'ana_acme', '--remove')).toMatchObject({ outcome: 'unlinked' });

  expect(await ownerOf('ana-smith')).toBe('ana');
  expect(await ownerOf('ana_acme')).toBeUndefined();
  const entries = await store.ledger.listEntries({ type: 'principal.changed' });
  expect(entries.slice(2).map(({ body }) => body['change'])).toEqual(['linked', 'linked', 'unlinked']);
});

it('refuses an address in place of a login', async () => {
  expect(await refusalOf('ana', 'https://github.com/ana')).toMatchObject({ type: 'Usage' });
});
