import { describe, expect, it } from 'vitest';
import { withoutOwnSettings, readConfig } from '../../src/config/config.ts';
import { BadConfiguration } from '../../src/config/configuration-errors.ts';

const HTTP = 'the value must be an http:// or https:// address';

function faultOf(env: Record<string, string>): string {
  try {
    readConfig(env);
  } catch (error) {
    if (error instanceof BadConfiguration) return error.message;
    throw error;
  }
  throw new Error('It was taken.');
}

describe('a setting that cannot be used', () => {
  it.each<[string, string, string]>([
    ['MANDATE_TRUST_NAMESPACE', 'maybe', ': must be yes or no, given "maybe"'],
    ['MANDATE_MAX_CACHED_WORKFLOWS', 'many', ': must be a number, given "many"'],
    [
      'MANDATE_AGENT_USER',
      '0:10',
      ': the user for agents must be UID:GID with numbers above 0, such as 10001:10001, given "0:10"',
    ],
    [
      'MANDATE_GITHUB_REPOS',
      'a/b,x',
      ' (entry 2): must be a GitHub repository in the form owner/name, or owner/* for all repositories of an owner, given "x"',
    ],
    ['MANDATE_MAIL_FROM', 'A <a@b.c>', ': an email address must have the form ana@example.org, given "A <a@b.c>"'],
    [
      'MANDATE_MAIL_AUTHSERV_ID',
      'mx; y',
      ': the value must be the name of the mail server that checks senders, such as mx.example.org, given "mx; y"',
    ],
    ['MANDATE_GITHUB_URL', 'ftp://x/y', `: ${HTTP}`],
    ['MANDATE_WEBHOOK_URLS', 'https://example.org, ftp://x', ` (entry 2): ${HTTP}`],
    [
      'MANDATE_NOTIFY_WEBHOOKS',
      'ops ftp://x',
      ' (entry 1, part 2): must be the address of a webhook and begin with http:// or https://',
    ],
    [
      'MANDATE_NOTIFY_WEBHOOKS',
      'ops',
      ' (entry 1): must be the name of a channel and its address, separated by a space',
    ],
    ['MANDATE_NOTIFY_WEBHOOKS', 'a http://x,a http://y', ': names a channel twice; remove one of the entries'],
    [
      'MANDATE_NOTIFY_SECRET',
      'x',
      ': a webhook secret must be whsec_ and at least 24 bytes in base64; create a secret with: echo whsec_$(openssl rand -base64 32)',
    ],
  ])('is reported with its value: %s=%s', (name, value, fault) => {
    expect(faultOf({ [name]: value })).toBe(`Invalid settings in the environment: ${name}${fault}`);
  });

  it('is told with all others', () => {
    expect(faultOf({ MANDATE_TRUST_NAMESPACE: 'no!', MANDATE_GITHUB_REPOS: 'x' })).toMatch(
      /REPOS .*, given "x"; MANDATE_TRUST_NAMESPACE/,
    );
  });

  it.each([
    ['DATABASE_URL', 'mysql://me:hush@x'],
    ['MANDATE_DRAFT_KEYS', 'hush'],
    ['MANDATE_WEBHOOK_SECRET', 'hush'],
    ['MANDATE_NOTIFY_SECRET', 'hush'],
    ['MANDATE_NPM_REGISTRIES', 'a ftp://x hush'],
    ['MANDATE_GITHUB_TOKEN', 'hush hush'],
    ['MANDATE_SOCIAL_ACCOUNTS', 'mastodon a ftp://x/hush hush hush'],
    ['MANDATE_TOKEN', 'mdt_hush'],
    ['MANDATE_SMTP_URL', 'http://me:hush@x'],
    ['MANDATE_IMAP_URL', 'http://me:hush@x'],
    ['MANDATE_MAIL_SECRET', 'hush'],
    ['MANDATE_GITHUB_URL', 'https://me:hush@x'],
    ['MANDATE_GITHUB_URL', 'ftp://me:hu/hush@x'],
    ['MANDATE_WEBHOOK_URLS', 'https://x/?a=1,hush'],
    ['MANDATE_WEBHOOK_URLS', 'ftp://x/services/hush'],
    ['MANDATE_NOTIFY_WEBHOOKS', 'https://x/hush'],
    ['MANDATE_NOTIFY_WEBHOOKS', 'ops ftp://me@x/hush#hush'],
    ['MANDATE_NOTIFY_WEBHOOKS', 'ops x.example/hush'],
  ])('is reported without possible secrets: %s=%s', (name, value) => {
    const fault = faultOf({ [name]: value });

    expect(fault).toContain(name);
    expect(fault).not.toContain('hush');
  });
});

it('removes settings from the environment after reading, and keeps other variables', () => {
  const env = {
    PATH: '/bin',
    PGSSLMODE: 'require',
    DATABASE_URL_FILE: '/run/secrets/x',
    MANDATE_DRAFT_KEYS: 'k:ab',
    TEMPORAL_API_KEY: 'x',
  };

  withoutOwnSettings(env);

  expect(env).toEqual({ PATH: '/bin', PGSSLMODE: 'require' });
});
