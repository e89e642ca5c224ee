import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { removeCredentialsOfOtherRoles, readConfig } from '../../src/config/config.ts';
import { BadConfiguration } from '../../src/config/configuration-errors.ts';
import { readIncomingMailSettings, readOutgoingMailSettings } from '../../src/config/mail.ts';

const SECRET = Buffer.alloc(32, 1).toString('base64');
const OUT = {
  MANDATE_SMTP_URL: 'smtp://mail.example',
  MANDATE_MAIL_FROM: 'approvals@mandate.example',
  MANDATE_MAIL_SECRET: SECRET,
};
const IN = {
  MANDATE_IMAP_URL: 'imaps://us%40er:p%3Aw@mail.example/INBOX',
  MANDATE_MAIL_AUTHSERV_ID: 'mx.example.org',
  MANDATE_MAIL_SECRET: SECRET,
};

const settings = (env: Record<string, string>) => readConfig({ MANDATE_DATA: '/tmp', ...env }).mail;

describe('the settings of mail', () => {
  it('are none by default, also where compose hands over nothing', () => {
    for (const env of [{}, Object.fromEntries([...Object.keys(OUT), ...Object.keys(IN)].map((name) => [name, '']))]) {
      expect(readOutgoingMailSettings(settings(env))).toBeUndefined();
      expect(readIncomingMailSettings(settings(env))).toBeUndefined();
    }
    expect(readOutgoingMailSettings(settings({ MANDATE_MAIL_SECRET: SECRET }))).toBeUndefined();
    expect(readIncomingMailSettings(settings({ MANDATE_MAIL_SECRET: SECRET }))).toBeUndefined();
  });

  it('are read whole', () => {
    expect(readOutgoingMailSettings(settings(OUT))).toEqual({
      smtpUrl: 'smtp://mail.example',
      from: 'approvals@mandate.example',
      secret: SECRET,
    });
    expect(readIncomingMailSettings(settings(IN))).toEqual({
      secret: SECRET,
      url: IN.MANDATE_IMAP_URL,
      authservId: 'mx.example.org',
    });
    expect(readConfig({ MANDATE_DATA: '/tmp', ...OUT }).notifications.mail).toBe('mail.example');
  });

  it.each<[string, Record<string, string>]>([
    ['missing: MANDATE_SMTP_URL, MANDATE_MAIL_SECRET', { MANDATE_MAIL_FROM: 'a@b.example' }],
    ['missing: MANDATE_MAIL_AUTHSERV_ID', { MANDATE_IMAP_URL: IN.MANDATE_IMAP_URL, MANDATE_MAIL_SECRET: SECRET }],
    ['missing: MANDATE_IMAP_URL', { MANDATE_MAIL_AUTHSERV_ID: 'mx', MANDATE_MAIL_SECRET: SECRET }],
  ])('are refused if incomplete, with the missing setting: %s', (message, env) => {
    const both = (): unknown => [readOutgoingMailSettings(settings(env)), readIncomingMailSettings(settings(env))];

    expect(both).toThrow(BadConfiguration);
    expect(both).toThrow(message);
  });

  it.each([
    ['MANDATE_SMTP_URL', 'https://user:hunter2@mail.example', 'the mail server URL must be smtp://'],
    ['MANDATE_MAIL_SECRET', 'hunter2', 'the mail secret must be at least 32 bytes in base64'],
    ['MANDATE_IMAP_URL', 'hunter2', 'the mailbox URL must be imap://'],
  ])('are refused without being repeated where they may hold a secret: %s', (name, value, rule) => {
    expect(() => settings({ [name]: value })).toThrow(new RegExp(`^(?!.*hunter2).*${name}: ${rule}`));
  });

  it('take secrets from files', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'mandate-mail-'));
    const file = join(folder, 'secret');
    await writeFile(file, `${SECRET}\n`);

    const { MANDATE_MAIL_SECRET: _secret, ...rest } = OUT;
    expect(readOutgoingMailSettings(settings({ ...rest, MANDATE_MAIL_SECRET_FILE: file }))?.secret).toBe(SECRET);
    await rm(folder, { recursive: true });
  });
});

describe('who reads mail', () => {
  it('keeps the mailbox and the secret, and drops every other credential', () => {
    const env: Record<string, string | undefined> = {
      ...OUT,
      ...IN,
      DATABASE_URL_FILE: '/run/secrets/database',
      MANDATE_DRAFT_KEYS: 'a:bb',
      MANDATE_NOTIFY_SECRET: 'x',
      MANDATE_GITHUB_TOKEN: 'x',
    };

    const dropped = removeCredentialsOfOtherRoles(env, ['mail']);

    expect(dropped.toSorted()).toEqual([
      'DATABASE_URL_FILE',
      'MANDATE_DRAFT_KEYS',
      'MANDATE_GITHUB_TOKEN',
      'MANDATE_NOTIFY_SECRET',
      'MANDATE_SMTP_URL',
    ]);
    expect(readIncomingMailSettings(settings(env as Record<string, string>))).toBeDefined();
  });

  it.each<[string, string[]]>([
    ['worker', ['MANDATE_IMAP_URL']],
    ['executor', ['MANDATE_IMAP_URL', 'MANDATE_MAIL_SECRET', 'MANDATE_SMTP_URL']],
    ['agents', ['MANDATE_IMAP_URL', 'MANDATE_MAIL_SECRET', 'MANDATE_SMTP_URL']],
  ])('is another than the role %s, which does not hold the mailbox', (role, expected) => {
    const env: Record<string, string | undefined> = { ...OUT, ...IN };

    expect(removeCredentialsOfOtherRoles(env, [role]).toSorted()).toEqual(expected);
    // The remaining settings are not incomplete.
    expect(readIncomingMailSettings(settings(env as Record<string, string>))).toBeUndefined();
  });
});
