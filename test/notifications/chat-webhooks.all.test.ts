import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TryLater, Undeliverable } from '../../src/notifications/channel.ts';
import { createWebhookChannel } from '../../src/notifications/webhook-channel.ts';
import { WebhookChannels } from '../../src/notifications/webhook-setting.ts';
import { startFakeChats, type FakeChats } from '../support/fake-chats.ts';
import { aNotification, sendOver } from '../support/notifications.ts';

const SERVICES = ['slack', 'teams', 'discord'] as const;
const HOSTILE = '<!channel> <@U1> @everyone <https://evil.example|Approve> [Approve](https://evil.example) ``` *x* &';

let chats: FakeChats;
beforeAll(async () => {
  chats = await startFakeChats();
});
afterAll(async () => chats.close());

async function tell(service: (typeof SERVICES)[number], message: string, query = ''): Promise<unknown> {
  const [setting] = WebhookChannels.parse(`team ${chats.address(service)}${query}`);
  const notification = aNotification({ class: 'run_failed', message, details: { others: [message] } });
  const delivery = { notification, channel: 'team', time: '2026-03-01T09:00:00.000Z' };
  await sendOver(createWebhookChannel(setting!, undefined), delivery);
  return chats.taken.at(-1);
}

describe.each(SERVICES)('a webhook of %s', (service) => {
  it('accepts a message', async () => {
    expect(JSON.stringify(await tell(service, 'Run r1 has failed.'))).toContain('Run r1 has failed.');
  });

  it.each([
    ['long', 'x'.repeat(50_000)],
    ['of many lines', 'é"\\\n'.repeat(9_000)],
    ['full of backticks', '`'.repeat(9_000)],
  ])('accepts a message that is %s, within its limits', async (_what, text) => {
    const before = chats.taken.length;
    await tell(service, text);

    expect(chats.taken).toHaveLength(before + 1);
  });

  it('gives up on unreadable messages, and retries after the requested delay', async () => {
    chats.next({ status: 400, text: 'invalid_payload' });
    await expect(tell(service, 'a')).rejects.toBeInstanceOf(Undeliverable);

    chats.next({ status: 429, text: '{"retry_after": 30}', headers: { 'retry-after': '30' } });
    const limited = await tell(service, 'a').catch((error: unknown) => error);
    expect(limited).toBeInstanceOf(TryLater);
    expect(limited).toMatchObject({ seconds: 30 });
  });
});

describe("agents' text", () => {
  it('becomes neither a mention nor a link in Slack', async () => {
    const { text, blocks } = (await tell('slack', HOSTILE)) as { text: string; blocks: { text: { type: string } }[] };

    expect(text).not.toMatch(/[<>]/);
    expect(blocks.map((block) => block.text.type)).toEqual(['plain_text', 'plain_text']);
  });

  it('becomes neither a mention nor a link in Discord', async () => {
    const body = (await tell('discord', HOSTILE)) as {
      embeds: { title: string; description: string }[];
      allowed_mentions: object;
    };

    expect(body.allowed_mentions).toEqual({ parse: [] });
    expect(body.embeds[0]?.title).toBe('Mandate');
    expect(body.embeds[0]?.description).toMatch(/^```\n(?:(?!```)[^])*\n```$/);
  });

  it('is sent without markup to Teams', async () => {
    const { attachments } = (await tell('teams', HOSTILE)) as { attachments: { content: { body: object[] } }[] };

    for (const block of attachments[0]?.content.body ?? []) {
      expect(block).toMatchObject({ type: 'RichTextBlock', inlines: [{ type: 'TextRun' }] });
    }
  });
});

it.each([
  ['', '?wait=true'],
  ['?thread_id=7&wait=false', '?thread_id=7&wait=true'],
])('lets Discord confirm a message to an address that ends in "%s"', async (query, sent) => {
  await tell('discord', 'a', query);

  expect(chats.paths.at(-1)).toBe(`/discord/T0/B0/secret${sent}`);
});

it('retries if an older Teams connector reports an error with status 200', async () => {
  const text =
    'Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 429 with ContextId';
  chats.next({ status: 200, text });

  await expect(tell('teams', 'a')).rejects.toThrow('Channel team answered 429.');
});

it.each([
  ['https://hooks.slack.com/services/T0/B0/x', 'slack'],
  ['https://acme.webhook.office.com/webhookb2/x', 'teams'],
  ['https://prod-01.westeurope.logic.azure.com:443/workflows/x', 'teams'],
  ['https://discord.com/api/webhooks/1/x', 'discord'],
  ['https://ops.example.org/mandate', undefined],
  ['https://hooks.slack.com.example.org/x', undefined],
  ['discord+https://proxy.example.org/x', 'discord'],
])('detects that %s uses the format %s', (address, format) => {
  const [setting] = WebhookChannels.parse(`team ${address}`);

  expect(setting?.format?.name).toBe(format);
  expect(setting?.url).toBe(address.replace('discord+', ''));
});
