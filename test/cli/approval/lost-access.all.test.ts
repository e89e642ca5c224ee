import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createPersonalToken } from '../../../src/activities/approval/decision-proof.ts';
import type { RemainingAccess } from '../../../src/cli/approval/remaining-access.ts';
import { GITHUB_ISSUER } from '../../../src/contract/github-login.ts';
import { PHONE_CHANNEL } from '../../../src/contract/notification.ts';
import { findTokenOwner } from '../../../src/server/sign-in/session.ts';
import { openStore, type Store } from '../../../src/store/open.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const changer = { by: 'root', time: new Date().toISOString() };
let cli: Cli;
let store: Store;
let lostToken: string;

beforeEach(async () => {
  cli = await openCli();
  store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
  for (const id of ['ada', 'olga', 'ben'])
    await store.principals.add({ id, kind: 'person', groups: [], email: null }, changer);
  await store.accessSettings.save({ trustNamespace: false, operators: [{ id: 'ada' }, { id: 'olga' }] });
  lostToken = await issueToken('ada');
});
afterEach(async () => {
  await store.close();
  await cli.remove();
});

async function issueToken(principal: string, label = 'laptop', lifeMs = 3_600_000): Promise<string> {
  const { token, id, publicKey } = createPersonalToken();
  const expiresAt = new Date(Date.now() + lifeMs).toISOString();
  await store.tokens.issueToActivePerson({ id, principal, label, publicKey, expiresAt }, changer);
  return token;
}

async function writeConfig(text: string): Promise<string> {
  const file = join(cli.folder, 'config.yaml');
  await writeFile(file, text);
  return file;
}

async function runPrintedCommands(output: string, env: Record<string, string>): Promise<void> {
  for (const [command] of output.matchAll(/(?<=^ +mandate ).+/gm))
    expect(await cli.run(command.split(' '), { env })).toMatchObject({ exitCode: 0 });
}

describe('mandate people invite', () => {
  const account = { issuer: 'https://login.example.org', subject: '-a1' };
  let env: Record<string, string>;
  beforeEach(async () => {
    env = {
      MANDATE_TOKEN: await issueToken('olga'),
      MANDATE_CONFIG: await writeConfig('page: { url: https://mandate.example.org }'),
    };
  });

  it('prints commands that end all earlier access, and keep the new link', async () => {
    const email = 'ada@example.org';
    const phone = { channel: PHONE_CHANNEL, person: 'ada', address: 'topic', mayDecideIrreversible: true };
    await store.addresses.setForActivePerson(phone, changer);
    await store.identities.linkAccount(account, 'ada', changer);
    await store.principals.update('ada', { email }, changer);
    const session = await issueToken('ada', 'session on the page');

    const { stdout, stderr } = await cli.run(['people', 'invite', 'ada'], { env });
    await runPrintedCommands(stderr, env);

    expect(await findTokenOwner(lostToken, store)).toBeUndefined();
    expect(await findTokenOwner(session, store)).toBeUndefined();
    expect(await store.addresses.getActive(PHONE_CHANNEL, 'ada')).toBeUndefined();
    const identity = { ...account, id: email, email, groups: undefined };
    expect(await store.identities.upsertPerson(identity, { mayAdd: false, time: changer.time })).toEqual({
      outcome: 'unknown',
    });
    expect(await findTokenOwner(new URL(stdout).hash.slice(1), store)).toMatchObject({ id: 'ada' });
  });

  it('lists only what can still decide', async () => {
    await issueToken('ada', 'expired', -1);
    await issueToken('ada', 'remembered device');
    await store.identities.linkAccount({ issuer: GITHUB_ISSUER, subject: 'ada' }, 'ada', changer);

    const { remainingAccess } = await cli.json<{ remainingAccess: RemainingAccess[] }>(
      ['people', 'invite', 'ada'],
      env,
    );

    expect(remainingAccess).toMatchObject([{ kind: 'token', description: expect.stringContaining('laptop') }]);
  });

  it('lists nothing for a new person', async () => {
    expect(await cli.json(['people', 'invite', 'lea', '--email', 'lea@example.org'], env)).toMatchObject({
      remainingAccess: [],
    });
  });
});
