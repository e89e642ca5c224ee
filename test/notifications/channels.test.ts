import { describe, expect, it } from 'vitest';
import { createChannels } from '../../src/notifications/channels.ts';
import { readConfig, type Config } from '../../src/config/config.ts';
import { hardening } from '../support/hardening.ts';

const SECRET = `whsec_${'a'.repeat(32)}`;

function settings(webhooks: string, secret?: string, env: Record<string, string> = {}): Config['notifications'] {
  return readConfig({
    MANDATE_DATA: '/tmp',
    ...env,
    MANDATE_NOTIFY_WEBHOOKS: webhooks,
    ...(secret === undefined ? {} : { MANDATE_NOTIFY_SECRET: secret }),
  }).notifications;
}

describe('configured channels', () => {
  it('include the log, phones and all webhooks', () => {
    const channels = createChannels(settings('ops https://example.org/ops, pager  http://example.org/p,', SECRET));

    expect([...channels.byName.keys()]).toEqual(['log', 'ntfy', 'ops', 'pager']);
    expect(channels.defaults).toEqual(['log']);
  });

  it.each([
    ['an address alone', 'https://example.org/ops'],
    ['a name alone', 'ops'],
    ['three words', 'ops https://example.org/ops high'],
    ['an address that is none', 'ops example.org'],
    ['another protocol', 'ops ftp://example.org/'],
    ['a name that no channel can have', 'Ops! https://example.org/'],
    ['the name of the log', 'log https://example.org/'],
    ['a name twice', 'ops https://example.org/1,ops https://example.org/2'],
  ])('refuses a setting with %s, without repeating its path', (_what, webhooks) => {
    expect(() => settings(webhooks, SECRET)).toThrow(/^(?!.*example\.org\/).*MANDATE_NOTIFY_WEBHOOKS/);
  });

  it('requires a secret for signed webhooks at the start', () => {
    expect(() => createChannels(settings('ops https://example.org/ops'))).toThrow('needs MANDATE_NOTIFY_SECRET');
  });

  it('refuses alerts to unknown channels, or to none, at the start', async () => {
    const hardened = await hardening({}, ['ops', 'pager']);
    const there = settings('ops https://example.org/ops', SECRET, hardened.env);
    await hardened.remove();

    expect(there.defaults).toEqual(['ops', 'pager']);
    expect(() => createChannels(there)).toThrow(
      'The notification channel pager is not configured; configured: log, ops.',
    );
    expect(() => createChannels({ ...there, defaults: [] })).toThrow('Name at least one of: log, ops');
  });

  it('has a channel for each named Slack channel, and refuses a name that is taken', () => {
    const withSlack = (MANDATE_SLACK_CHANNELS: string) =>
      settings('ops https://example.org/1', SECRET, { MANDATE_SLACK_BOT_TOKEN: 'xoxb-1', MANDATE_SLACK_CHANNELS });

    expect(createChannels(withSlack('finance C01, hr C02')).byName.get('hr')).toMatchObject({ shared: true });
    expect(() => createChannels(withSlack('ops C01'))).toThrow('Two channels are named ops.');
    expect(() => createChannels(withSlack('hr C01, hr C02'))).toThrow('Two channels are named hr.');
    for (const invalid of ['slack C01', 'finance #finance', 'C01'])
      expect(() => withSlack(invalid)).toThrow('MANDATE_SLACK_CHANNELS');
  });

  it('requires enough independent channels for critical requests at the start', () => {
    const one = settings('ops https://example.org/1,also https://example.org/2', SECRET);
    const two = settings('ops https://example.org/1,pager https://pager.example/', SECRET);
    const approvals = { notify: [], requireChannels: { P0: 2 } };

    expect(() => createChannels({ ...one, approvals })).toThrow(
      'requests with priority P0 need 2 independent channels, but only 1 is configured.',
    );
    expect(createChannels({ ...two, approvals }).hostsByChannel).toEqual({
      ops: 'example.org',
      pager: 'pager.example',
    });
  });
});
