import { truncateWithEllipsis } from '../values/truncate.ts';
import { listDuplicateLinks } from '../display/message/message-request.ts';
import { labelLink, type Message } from './channel.ts';
import { truncateWithNote, type WebhookFormat } from './webhook-format.ts';

// Slack's limits for a header and a section, in characters.
const MAX_HEADER = 150;
const MAX_SECTION = 3_000;

/** Slack refuses blocks of about 13,000 characters in all, and escapes may double the length of a text. */
export const MAX_SLACK_TEXT = 6_000;

/** Without these, Slack turns addresses in the field `text` into links, and loads their previews. */
export const NO_LINKS = { parse: 'none', unfurl_links: false, unfurl_media: false };

export const slackWebhook: WebhookFormat = {
  name: 'slack',
  isServiceUrl: ({ hostname }) => hostname === 'hooks.slack.com' || hostname === 'hooks.slack-gov.com',
  createBody: (message) => ({ ...createSlackBlocks(message), ...NO_LINKS }),
};

export interface SlackContent {
  /** Shown only in notifications, because there are blocks. */
  readonly text: string;
  readonly blocks: readonly object[];
}

/** Formats a message in Slack's blocks. Untrusted text is `plain_text`, where Slack ignores mentions and links. */
export function createSlackBlocks({ type, title, text, summary, link, request }: Message): SlackContent {
  return {
    text: escapeSlackMarkup(truncateWithEllipsis(summary, MAX_SECTION / 5)),
    blocks: [
      { type: 'header', text: createPlainText(truncateWithEllipsis(title, MAX_HEADER)) },
      ...splitIntoSections(truncateWithNote(text, MAX_SLACK_TEXT)).map(createPlainSection),
      ...(link === undefined ? [] : [createMarkupSection(`<${escapeSlackMarkup(link)}|${labelLink({ type })}>`)]),
      ...listDuplicateLinks(request).map(({ label, url }) =>
        createMarkupSection(`<${escapeSlackMarkup(url)}|${label}>`),
      ),
    ],
  };
}

/** Splits after a line if possible, and never inside a character. */
function splitIntoSections(text: string): string[] {
  if (text.length <= MAX_SECTION) return text.trim() === '' ? [] : [text];
  const first = text.slice(0, MAX_SECTION).replace(/[\uD800-\uDBFF]$/, '');
  const end = first.lastIndexOf('\n') + 1 || first.length;
  return [text.slice(0, end), text.slice(end)].flatMap(splitIntoSections);
}

export function createPlainSection(text: string): object {
  return { type: 'section', text: createPlainText(text) };
}

/** Only for Mandate's own markup. */
export function createMarkupSection(text: string): object {
  return { type: 'section', text: { type: 'mrkdwn', text } };
}

function createPlainText(text: string): object {
  return { type: 'plain_text', text, emoji: false };
}

export function escapeSlackMarkup(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
