import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openStore, type Store } from '../../../src/store/open.ts';
import { startClosingServer, type ClosingServer } from '../../support/closing-server.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let silent: ClosingServer;
let cli: Cli;
let store: Store;
beforeAll(async () => {
  silent = await startClosingServer();
  cli = await openCli();
  store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
  const by = { by: 'root', time: new Date().toISOString() };
  for (const id of ['known', 'owner', 'left']) {
    await store.principals.add({ id, kind: 'person', groups: [], email: null }, by);
  }
  await store.principals.add({ id: 'machine', kind: 'agent', groups: [], email: null }, by);
  await store.principals.update('left', { active: false }, by);
});
afterAll(async () => {
  await store.close();
  await cli.remove();
  await silent.close();
});

const people = (...args: string[]): Promise<Record<string, unknown>> => cli.json(['people', ...args]);

it.each([
  'people invite ada',
  'people link ada 1234',
  'people phone ada',
  'keys create support',
  'tokens create owner --recover',
])('says where to run "%s" if MANDATE_URL is set', async (command) => {
  const { stderr } = await cli.run([...command.split(' '), '--json'], {
    env: { MANDATE_URL: `http://${silent.address}` },
  });

  expect(JSON.parse(stderr).error.type).toBe('NotOverApi');
});

describe('mandate people', () => {
  it('adds, changes, deactivates and activates people, and records the operator', async () => {
    const added = await people(
      'add',
      'ada',
      '--group',
      'owners',
      '--group',
      'security',
      '--email',
      'ada@example.org',
      '--as',
      'root',
    );
    const changed = await people(
      'change',
      'ada',
      '--group',
      'legal',
      '--leave',
      'owners',
      '--no-email',
      '--as',
      'root',
    );
    const nothing = await people('change', 'ada', '--group', 'legal');
    const disabled = await people('disable', 'ada', '--as', 'ben');
    const enabled = await people('enable', 'ada', '--as', 'ben');

    const ada = { id: 'ada', kind: 'person', createdAt: expect.any(String), disabledAt: null, signedUpWith: null };
    expect(added).toEqual({ outcome: 'added', ...ada, groups: ['owners', 'security'], email: 'ada@example.org' });
    expect(changed).toEqual({ outcome: 'changed', ...ada, groups: ['legal', 'security'], email: null });
    expect(nothing).toMatchObject({ outcome: 'unchanged' });
    expect(disabled).toMatchObject({ outcome: 'changed', disabledAt: expect.any(String) });
    expect(enabled).toMatchObject({ outcome: 'changed', disabledAt: null });
    const entries = await store.ledger.listEntries({ run: 'principals' });
    const about = entries.filter(({ body }) => body['principal'] === 'ada');
    expect(about.map(({ body }) => [body['change'], body['by']])).toEqual([
      ['added', 'root'],
      ['changed', 'root'],
      ['disabled', 'ben'],
      ['enabled', 'ben'],
    ]);
  });

  it('links a person with an account for single sign-on', async () => {
    const provider = ['--issuer', 'https://login.example', '--json'];
    const link = (id: string, subject: string): string[] => ['people', 'link', id, subject, ...provider];

    expect(await cli.json(link('known', '17'))).toMatchObject({ outcome: 'linked', id: 'known', subject: '17' });
    expect(await cli.run(link('owner', '17'))).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('linked to another person'),
    });
  });

  it('lists all people and agents, or a group', async () => {
    await people('add', 'Zoe Ü', '--group', 'listed');
    await people('add', 'robot', '--agent', '--group', 'listed');
    await people('disable', 'Zoe Ü');

    const listed = await cli.json<{ id: string }[]>(['people', 'list', '--group', 'listed']);
    const { stdout } = await cli.run(['people']);
    const empty = await cli.run(['people', 'list', '--group', 'absent']);

    expect(listed.map(({ id }) => id)).toEqual(['Zoe Ü', 'robot']);
    expect(stdout).toMatch(/^robot +agent +listed +active$/m);
    expect(stdout).toMatch(/^Zoe Ü +operator +listed +disabled since \w+ \d+, 20/m);
    expect(empty).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/^The group "absent" has no members\. Existing groups: .*listed/),
    });
  });

  it('says that an added person is an operator, and how to avoid that', async () => {
    const { stdout } = await cli.run(['people', 'add', 'olga']);

    expect(stdout).toMatch(/^olga is an operator.*\n.*"operators".*\n.*mandate people invite ID$/m);
  });

  it('refuses an address that is in use', async () => {
    await people('add', 'first', '--email', 'one@example.org');

    const second = await cli.run(['people', 'add', 'second', '--email', 'ONE@example.org', '--json']);

    expect(second.exitCode).toBe(1);
    expect(JSON.parse(second.stderr)).toMatchObject({
      error: { type: 'EmailTaken', message: expect.stringContaining('in use by first'), field: 'email' },
    });
  });

  it.each([
    [['add', ' '], 2, 'ID " " is invalid: a name must be one line of 1 to 200 characters.'],
    [['add', 'a\nb\u202e'], 2, 'ID "a\\nb\\u202e" is invalid: a name must be one line of 1 to 200 characters.'],
    [['add', 'a'.repeat(201)], 2, `ID "${'a'.repeat(60)}..." is invalid`],
    [['add', 'x', '--group', ' '], 2, '--group " " is invalid: a name must be one line of 1 to 200 characters.'],
    [
      ['add', 'x', '--email', 'absent'],
      2,
      '--email "absent" is invalid: an email address must have the form ana@example.org.',
    ],
    [
      ['add', 'x', '--email', 'Ana <ana@example.org>'],
      2,
      'is invalid: an email address must have the form ana@example.org.',
    ],
    [['add', 'x', '--as', ' '], 2, '--as " " is not a user name: it must have 1 to 200 characters.'],
    [['add'], 2, 'missing required argument'],
    [['add', 'known'], 1, 'The id "known" is in use by a person'],
    [['change', 'known'], 2, 'No change given. Use --group'],
    [['change', 'absent', '--group', 'g'], 1, 'Person or agent "absent" not found'],
    [['disable', 'absent\nb'], 1, 'Person or agent "absent\\nb" not found.'],
    [['enable', 'absent'], 1, 'Person or agent "absent" not found'],
    [['promote', 'known'], 2, 'unknown command "promote"'],
  ])('refuses %j', async (args, exitCode, why) => {
    const ended = await cli.run(['people', ...args]);

    expect(ended).toMatchObject({ exitCode, stdout: '', stderr: expect.stringContaining(why) });
  });
});

describe('mandate tokens', () => {
  it('shows a token once and stores only its public key', async () => {
    await people('add', 'tom');
    const created = await cli.json<{ token: string; id: string }>(['tokens', 'create', 'tom', '--label', 'laptop']);
    const listed = await cli.json<object[]>(['tokens', 'list', 'tom']);
    const text = await cli.run(['tokens']);

    expect(created.token).toMatch(/^mdt_[0-9a-f]{16}_[A-Za-z0-9_-]{43}$/);
    expect(created.token).toContain(created.id);
    const secret = created.token.slice(21);
    const token = { id: created.id, principal: 'tom', label: 'laptop', revokedAt: null, state: 'valid' };
    expect(listed).toEqual([{ ...token, createdAt: expect.any(String), expiresAt: expect.any(String) }]);
    const { createdAt, expiresAt } = listed[0] as { createdAt: string; expiresAt: string };
    expect(Date.parse(expiresAt) - Date.parse(createdAt)).toBe(90 * 86_400_000);
    expect(text.stdout).toMatch(new RegExp(`^${created.id} +tom +laptop .* valid$`, 'm'));
    const kept = JSON.stringify([text, await store.tokens.get(created.id), await store.ledger.listEntries()]);
    expect(kept).not.toContain(secret);
  });

  it('are revoked by id or by the token itself', async () => {
    await people('add', 'rex');
    const one = await cli.json<{ token: string; id: string }>(['tokens', 'create', 'rex', '--expires', '12h']);
    const two = await cli.json<{ token: string; id: string }>(['tokens', 'create', 'rex']);

    const first = await cli.json(['tokens', 'revoke', one.id, '--as', 'ben']);
    const again = await cli.json(['tokens', 'revoke', one.id]);
    const second = await cli.run(['tokens', 'revoke', two.token]);

    expect(first).toMatchObject({ outcome: 'revoked', id: one.id, principal: 'rex' });
    expect(again).toMatchObject({ outcome: 'already_revoked' });
    expect(second).toMatchObject({ exitCode: 0, stdout: `Revoked token ${two.id} of rex.` });
    const listed = await cli.json<{ state: string }[]>(['tokens', 'list', 'rex']);
    expect(listed.map(({ state }) => state)).toEqual(['revoked', 'revoked']);
  });

  it('are listed with their state', async () => {
    await people('add', 'sue');
    await cli.json(['tokens', 'create', 'sue', '--expires', '1s']);
    await cli.json(['tokens', 'create', 'sue']);
    await people('disable', 'sue');

    const states = await until('the first to expire', async () => {
      const listed = await cli.json<{ state: string }[]>(['tokens', 'list', 'sue']);
      return listed[0]?.state === 'expired' && listed.map(({ state }) => state);
    });
    expect(states).toEqual(['expired', 'owner disabled']);
  });

  it.each([
    [['create', 'absent'], 1, 'Person or agent "absent" not found'],
    [['create', 'machine'], 1, '"machine" is an agent. Only people can have tokens'],
    [['create', 'left'], 1, '"left" is deactivated'],
    [['create', 'owner', '--expires', '367d'], 2, '--expires "367d" is invalid: use a duration'],
    [['create', 'owner', '--expires', '0d'], 2, '--expires "0d" is invalid'],
    [['create', 'owner', '--expires', 'never'], 2, '--expires "never" is invalid'],
    [['create', 'owner', '--label', 'a\nb'], 2, '--label "a\\nb" is invalid: use one line of at most 100 characters.'],
    [['list', 'absent'], 1, 'Person or agent "absent" not found'],
    [['revoke', '0123456789abcdef'], 1, 'Token 0123456789abcdef not found'],
    [['revoke', 'laptop'], 2, 'A token ID has 16 hex digits. List tokens with: mandate tokens'],
  ])('refuses %j', async (args, exitCode, why) => {
    const ended = await cli.run(['tokens', ...args]);

    expect(ended).toMatchObject({ exitCode, stdout: '', stderr: expect.stringContaining(why) });
  });
});

describe('mandate doctor', () => {
  it('reports whether any person can decide', async () => {
    const other = await openCli({ MANDATE_TRUST_NAMESPACE: 'no' });
    const empty = await openStore({ file: join(other.folder, 'mandate.db') });
    await empty.migrate();

    const before = await other.run(['doctor']);
    await other.json(['people', 'add', 'ada']);
    const { token, id } = await other.json<{ token: string; id: string }>(['tokens', 'create', 'ada']);
    const after = await other.run(['doctor', '--all'], { env: { MANDATE_TOKEN: token } });
    const trusted = await other.run(['doctor', '--all'], { env: { MANDATE_TRUST_NAMESPACE: 'yes' } });
    await other.json(['tokens', 'revoke', id], { MANDATE_TOKEN: token });
    const revoked = await other.run(['doctor'], { env: { MANDATE_TOKEN: token } });
    await empty.close();
    await other.remove();

    expect(before.stdout).toMatch(
      /^warn +trust +.*nobody has a valid token\n +fix: run "mandate people add PERSON", then: mandate tokens create PERSON$/m,
    );
    expect(after.stdout).toMatch(/^ok +trust +approvers must authenticate; 1 of 1 people have a valid token$/m);
    expect(after.stdout).toMatch(new RegExp(`^ok +token +MANDATE_TOKEN \\(${id}\\) belongs to ada$`, 'm'));
    expect(trusted.stdout).toMatch(/^ok +trust +approvers aren't authenticated \(MANDATE_TRUST_NAMESPACE=yes\)/m);
    expect(revoked.stdout).toMatch(/^warn +token +.* is no longer valid: revoked\n +fix: .*a new token/m);
    expect(after.stdout).not.toContain(token);
  });

  it('names the command that creates a missing database', async () => {
    const other = await openCli();

    const doctor = await other.run(['doctor'], { env: { MANDATE_TRUST_NAMESPACE: 'no' } });
    const lists = [await other.run(['people']), await other.run(['tokens'])];
    const elsewhere = await other.run(['people'], { env: { TEMPORAL_ADDRESS: silent.address } });
    await other.remove();

    expect(doctor.stdout).toMatch(
      /^warn +trust +.*\n +fix: .*mandate dev.* run "mandate people add PERSON", then: mandate tokens create PERSON$/m,
    );
    for (const { stderr } of lists) {
      expect(stderr).toMatch(
        /Create the database with: mandate dev\n +To use an existing database, set MANDATE_DATA or DATABASE_URL\.$/,
      );
    }
    expect(elsewhere.stderr).toContain('Create the database with: mandate migrate\n');
  });

  it('does not assume the settings of a remote worker', async () => {
    const { stdout } = await cli.run(['doctor', '--all'], { env: { TEMPORAL_ADDRESS: silent.address } });

    expect(stdout).toMatch(/^ok +trust +.*MANDATE_TRUST_NAMESPACE.*; \d+ of/m);
  });
});
