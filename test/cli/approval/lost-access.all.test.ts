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

describe('mandate tokens create --recover', () => {
  const recover = (person: string): string[] => ['tokens', 'create', person, '--recover'];

  it('is suggested to someone without a token, but not to a known approver', async () => {
    const lockedOut = await cli.run(['tokens', 'create', 'ada']);
    const approver = await cli.run(['tokens', 'create', 'ben'], { env: { MANDATE_TOKEN: await issueToken('ben') } });

    expect(lockedOut).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('--recover') });
    expect(approver).toMatchObject({ exitCode: 3, stderr: expect.not.stringContaining('--recover') });
  });

  it('creates a token that can revoke the lost one, despite a stale MANDATE_TOKEN', async () => {
    const env = { MANDATE_TOKEN: await issueToken('ada', 'expired', -1) };

    const { stdout, stderr } = await cli.run(recover('ada'), { env });
    const token = /mdt_\S+/.exec(stdout)?.[0] ?? '';
    await runPrintedCommands(stderr, { MANDATE_TOKEN: token });

    expect(await findTokenOwner(token, store)).toMatchObject({ id: 'ada' });
    expect(await findTokenOwner(lostToken, store)).toBeUndefined();
  });

  it('records the recovery without attributing it to a person', async () => {
    const { id } = await cli.json(recover('ada'));

    expect((await store.ledger.listEntries({ run: 'principals' })).slice(-2)).toMatchObject([
      { type: 'token.issued', body: { token: id, by: null } },
      { type: 'token.recovered', body: { token: id, principal: 'ada' } },
    ]);
  });

  it('alerts all active operators, even if the configuration lists none', async () => {
    await store.accessSettings.save({ trustNamespace: false, operators: undefined });
    await store.principals.update('ben', { active: false }, changer);

    const { id } = await cli.json<{ id: string }>(recover('ada'));

    expect(await store.notifications.listAbout('principals')).toMatchObject([
      {
        class: 'token_recovered',
        severity: 'critical',
        to: ['ada', 'olga'],
        message: expect.stringContaining(`mandate tokens revoke ${id}`),
      },
    ]);
  });

  it('refuses anyone but an active operator of the stored settings', async () => {
    await store.principals.update('olga', { active: false }, changer);
    const env = { MANDATE_CONFIG: await writeConfig('operators: [{ id: ben }]') };

    for (const person of ['ben', 'olga', 'nobody'])
      expect(await cli.run(recover(person), { env })).toMatchObject({ exitCode: 3, stdout: '' });
    expect(await store.tokens.list()).toHaveLength(1);
  });
});
