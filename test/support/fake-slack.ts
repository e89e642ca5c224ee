import { createHmac, randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { until } from './until.ts';
import { acceptSockets, type SocketClient } from './web-socket-server.ts';

export interface SlackMessage {
  readonly channel: string;
  readonly ts: string;
  readonly text: string;
  readonly blocks: readonly SlackBlock[];
  readonly thread_ts?: string | undefined;
  /** The one user who sees it. */
  readonly onlyFor?: string | undefined;
  /** Addresses that Slack has turned into links. */
  readonly links: readonly string[];
}

interface SlackBlock {
  readonly type: string;
  readonly block_id?: string;
  readonly text?: { readonly type: string; readonly text: string };
  readonly elements?: readonly {
    readonly text: { readonly text: string };
    readonly action_id: string;
    readonly value: string;
  }[];
}

interface SlackView {
  readonly id: string;
  readonly callback_id: string;
  readonly private_metadata: string;
}

/** Slack as an app sees it: the Web API and Socket Mode, with answers shaped as its documentation shows them. */
export interface FakeSlack {
  readonly url: string;
  readonly env: Record<string, string>;
  /** All messages in their current state. */
  readonly messages: SlackMessage[];
  /** The dialogs that users have filled in. */
  readonly dialogs: SlackView[];
  readonly connections: number;
  /** The number of all connections so far, including closed ones. */
  readonly opened: number;
  /** Presses a button, and returns whether the app acknowledged it. */
  press(message: SlackMessage, label: string, user: string): Promise<boolean>;
  /** The payload of a press, as Slack also posts it to a public address. */
  pressPayload(message: SlackMessage, label: string, user: string): object;
  /** Fills in the dialog that was opened last for this user. */
  submit(user: string, reason: string): Promise<boolean>;
  /** Delivers a payload over Socket Mode, as often as asked. */
  deliver(payload: object): Promise<boolean>;
  /** Signs a request as Slack does. */
  sign(body: string, seconds?: number): Record<string, string>;
  /** Announces the end of all connections, as Slack does every few hours. */
  refreshConnections(): void;
  removeApp(): void;
  addApp(): void;
  close(): Promise<void>;
}

export const SIGNING_SECRET = '0123456789abcdef0123456789abcdef';

/** `accounts`: user ids by e-mail address. */
export async function startFakeSlack(accounts: Readonly<Record<string, string>>): Promise<FakeSlack> {
  const messages: SlackMessage[] = [];
  const views = new Map<string, SlackView>();
  const clients = new Set<SocketClient>();
  const acknowledged = new Map<string, () => void>();
  let isInstalled = true;
  let seconds = 1_700_000_000;

  const answer = (method: string, args: URLSearchParams): object => {
    if (!isInstalled) return { ok: false, error: 'account_inactive' };
    const get = (name: string): string => args.get(name) ?? '';
    const blocks = JSON.parse(args.get('blocks') ?? '[]') as SlackBlock[];
    if (blocks.some((block) => (block.text?.text.length ?? 0) > 3_000)) return { ok: false, error: 'invalid_blocks' };
    if (get('blocks').length > 13_000) return { ok: false, error: 'msg_blocks_too_long' };
    const markup = blocks.flatMap((block) => (block.text?.type === 'mrkdwn' ? [block.text.text] : []));
    const links = [get('parse') === 'none' ? '' : get('text'), ...markup].join(' ').match(/(?<!<)https?:\S+/g) ?? [];
    switch (method) {
      case 'auth.test':
        return {
          ok: true,
          url: 'https://acme.slack.com/',
          team: 'Acme',
          user: 'mandate',
          team_id: 'T1',
          user_id: 'U0',
        };
      case 'apps.connections.open':
        return { ok: true, url: `${url.replace('http', 'ws')}/socket` };
      case 'users.lookupByEmail': {
        const id = accounts[get('email')];
        return id === undefined ? { ok: false, error: 'users_not_found' } : { ok: true, user: { id, team_id: 'T1' } };
      }
      case 'chat.postMessage': {
        // A message to a user goes to the direct messages with them.
        const channel = get('channel').replace(/^U/, 'D');
        const ts = `${(seconds += 1)}.000100`;
        messages.push({ channel, ts, text: get('text'), blocks, links, thread_ts: args.get('thread_ts') ?? undefined });
        return { ok: true, channel, ts, message: { type: 'message', text: get('text'), ts } };
      }
      case 'chat.postEphemeral':
        messages.push({ channel: get('channel'), ts: '', text: get('text'), blocks, links, onlyFor: get('user') });
        return { ok: true, message_ts: `${(seconds += 1)}.000100` };
      case 'chat.update': {
        const index = messages.findIndex(({ channel, ts }) => channel === get('channel') && ts === get('ts'));
        const before = messages[index];
        if (before === undefined) return { ok: false, error: 'message_not_found' };
        messages[index] = { ...before, text: get('text'), blocks, links };
        return { ok: true, channel: before.channel, ts: before.ts, text: get('text') };
      }
      case 'views.open': {
        const user = get('trigger_id').split('.')[0] ?? '';
        const view = { id: `V${randomUUID()}`, ...(JSON.parse(get('view')) as Omit<SlackView, 'id'>) };
        views.set(user, view);
        return { ok: true, view };
      }
      default:
        return { ok: false, error: 'unknown_method' };
    }
  };

  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const args = new URLSearchParams(await text(request));
    response.setHeader('content-type', 'application/json; charset=utf-8');
    response.end(JSON.stringify(answer(request.url?.slice(1) ?? '', args)));
  };
  let opened = 0;
  const server = createServer((request, response) => void respond(request, response));
  acceptSockets(server, (client) => {
    clients.add(client);
    opened += 1;
    client.send(JSON.stringify({ type: 'hello', num_connections: clients.size, connection_info: { app_id: 'A1' } }));
    return {
      onText(received) {
        const { envelope_id: id } = JSON.parse(received) as { readonly envelope_id: string };
        acknowledged.get(id)?.();
      },
      onClose: () => void clients.delete(client),
    };
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  const slack: FakeSlack = {
    url,
    messages,
    env: { MANDATE_SLACK_URL: url, MANDATE_SLACK_BOT_TOKEN: 'xoxb-test', MANDATE_SLACK_APP_TOKEN: 'xapp-test' },
    get connections() {
      return clients.size;
    },
    get opened() {
      return opened;
    },
    dialogs: [],
    pressPayload({ channel, ts, blocks }, label, user) {
      const button = blocks.flatMap(({ elements = [] }) => elements).find((each) => each.text.text === label);
      if (button === undefined) throw new Error(`The message has no button ${label}.`);
      const { block_id = 'b1' } = blocks.find(({ elements }) => elements?.includes(button)) ?? {};
      return {
        type: 'block_actions',
        user: { id: user, username: user, team_id: 'T1' },
        api_app_id: 'A1',
        container: { type: 'message', message_ts: ts, channel_id: channel, is_ephemeral: false },
        trigger_id: `${user}.${(seconds += 1)}`,
        team: { id: 'T1', domain: 'acme' },
        channel: { id: channel, name: 'directmessage' },
        actions: [{ ...button, type: 'button', block_id, action_ts: `${(seconds += 1)}.000200` }],
      };
    },
    press: (message, label, user) => slack.deliver(slack.pressPayload(message, label, user)),
    async submit(user, reason) {
      const view = await until(`a dialog for ${user}`, () => views.get(user));
      views.delete(user);
      slack.dialogs.push(view);
      const state = { values: { reason: { reason: { type: 'plain_text_input', value: reason } } } };
      return slack.deliver({
        type: 'view_submission',
        user: { id: user },
        team: { id: 'T1' },
        view: { ...view, state },
      });
    },
    async deliver(payload) {
      const [client] = clients;
      if (client === undefined) return false;
      const envelope_id = randomUUID();
      const done = new Promise<boolean>((resolve) => acknowledged.set(envelope_id, () => resolve(true)));
      client.send(JSON.stringify({ envelope_id, type: 'interactive', accepts_response_payload: true, payload }));
      // Slack shows an error to the user after 3 seconds.
      const late = new Promise<boolean>((resolve) => void setTimeout(() => resolve(false), 3_000).unref());
      return Promise.race([done, late]);
    },
    sign(body, at = Math.floor(Date.now() / 1_000)) {
      const signature = createHmac('sha256', SIGNING_SECRET).update(`v0:${at}:${body}`).digest('hex');
      return { 'x-slack-request-timestamp': String(at), 'x-slack-signature': `v0=${signature}` };
    },
    refreshConnections() {
      for (const client of clients) client.send(JSON.stringify({ type: 'disconnect', reason: 'refresh_requested' }));
    },
    removeApp() {
      isInstalled = false;
      for (const client of clients) client.close();
    },
    addApp() {
      isInstalled = true;
    },
    async close() {
      for (const client of clients) client.close();
      server.closeAllConnections();
      await new Promise((resolve) => void server.close(resolve));
    },
  };
  return slack;
}
