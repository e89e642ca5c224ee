import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { z } from 'zod';

const plainText = (max: number) =>
  z.strictObject({ type: z.literal('plain_text'), text: z.string().min(1).max(max), emoji: z.boolean().optional() });

/** The subset of Slack's block format that Mandate uses. */
const SlackBody = z.strictObject({
  text: z.string().min(1),
  parse: z.string().optional(),
  unfurl_links: z.boolean().optional(),
  unfurl_media: z.boolean().optional(),
  blocks: z
    .array(
      z.discriminatedUnion('type', [
        z.strictObject({ type: z.literal('header'), text: plainText(150) }),
        z.strictObject({
          type: z.literal('section'),
          text: z.union([
            plainText(3_000),
            z.strictObject({ type: z.literal('mrkdwn'), text: z.string().min(1).max(3_000) }),
          ]),
        }),
      ]),
    )
    .max(50),
});

const DiscordBody = z.strictObject({
  embeds: z
    .array(
      z.strictObject({
        title: z.string().max(256),
        url: z.url().optional(),
        description: z.string().max(4_096).optional(),
      }),
    )
    .min(1)
    .max(10),
  allowed_mentions: z.strictObject({ parse: z.array(z.string()) }),
});

const TeamsBody = z.object({
  type: z.literal('message'),
  attachments: z
    .array(
      z.object({
        contentType: z.literal('application/vnd.microsoft.card.adaptive'),
        content: z.object({ type: z.literal('AdaptiveCard'), version: z.string(), body: z.array(z.object({})) }),
      }),
    )
    .min(1),
});
const MAX_TEAMS_BYTES = 28 * 1_024;

interface Answer {
  readonly status: number;
  readonly text: string;
  readonly headers?: Record<string, string>;
}

export interface FakeChats {
  /** Returns the webhook address of a service, as the setting expects it. */
  address(service: 'slack' | 'discord' | 'teams'): string;
  /** Accepted messages, in order. */
  readonly taken: readonly unknown[];
  /** The paths of all requests, with their queries. */
  readonly paths: readonly string[];
  /** Sets the next response. */
  next(answer: Answer): void;
  close(): Promise<void>;
}

/** The incoming webhooks of Slack, Discord and Teams. Each rejects malformed messages like the real service. */
export async function startFakeChats(): Promise<FakeChats> {
  const taken: unknown[] = [];
  const paths: string[] = [];
  const answers: Answer[] = [];
  const server = createServer((request, response) => {
    const chunks: Uint8Array[] = [];
    request.on('data', (chunk: Uint8Array) => void chunks.push(chunk));
    request.on('end', () => {
      const text = Buffer.concat(chunks).toString();
      paths.push(request.url ?? '');
      const service = (request.url ?? '').split('/')[1] ?? '';
      const { status, text: said, headers = {} } = answers.shift() ?? judge(service, text, request);
      if (status < 300 && /^(?:ok|1|\{"id".*|)$/.test(said)) taken.push(JSON.parse(text));
      response.writeHead(status, headers).end(said);
    });
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const { port } = server.address() as AddressInfo;
  return {
    address: (service) => `${service}+http://127.0.0.1:${port}/${service}/T0/B0/secret`,
    taken,
    paths,
    next: (answer) => void answers.push(answer),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function judge(service: string, text: string, { headers, url = '' }: IncomingMessage): Answer {
  const body = JSON.parse(text) as unknown;
  switch (service) {
    case 'slack':
      return SlackBody.safeParse(body).success ? { status: 200, text: 'ok' } : { status: 400, text: 'invalid_payload' };
    case 'discord':
      if (!/^DiscordBot \(.+, .+\)/.test(headers['user-agent'] ?? '')) return { status: 403, text: 'error code: 1010' };
      if (!DiscordBody.safeParse(body).success)
        return { status: 400, text: '{"message": "Invalid Form Body", "code": 50035}' };
      return /[?&]wait=true/.test(url) ? { status: 200, text: '{"id": "1"}' } : { status: 204, text: '' };
    default:
      if (Buffer.byteLength(text) > MAX_TEAMS_BYTES) return { status: 413, text: 'Request Entity too large' };
      return TeamsBody.safeParse(body).success ? { status: 202, text: '' } : { status: 400, text: 'Bad payload' };
  }
}
