import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createSlackChannel } from '../../src/notifications/slack/channel.ts';
import { createMandate } from '../../src/client.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { requestIdOf } from '../../src/contract/ids.ts';
import { createIncomingOptions } from '../../src/server/incoming.ts';
import { startPageServer } from '../../src/server/server.ts';
import { ask } from '../support/ask.ts';
import { editAs } from '../support/edit-as.ts';
import { SIGNING_SECRET, startFakeSlack, type FakeSlack, type SlackMessage } from '../support/fake-slack.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { until } from '../support/until.ts';

const CHANGER = { by: 'gus', time: '2026-01-01T00:00:00.000Z' };

describe.each([
  ['direct messages', undefined, ['DANA', 'DBEN']],
  ['one shared channel', 'C0SHARED', ['C0SHARED', 'C0SHARED']],
] as const)('decisions in Slack, in %s', (_where, sharedChannel, [toAna, toBen]) => {
  let slack: FakeSlack;
  let mandate: Mandate;
  beforeAll(async () => {
    slack = await startFakeSlack({ 'ana@example.org': 'UANA', 'ben@example.org': 'UBEN' });
    const shared = sharedChannel === undefined ? {} : { MANDATE_SLACK_CHANNEL: sharedChannel };
    mandate = await startMandate({
      env: { ...slack.env, ...shared, MANDATE_TRUST_NAMESPACE: 'no' },
      roles: ['worker'],
    });
    for (const id of ['ana', 'ben'])
      await mandate.store.principals.add({ id, kind: 'person', groups: [], email: `${id}@example.org` }, CHANGER);
    await until('the connection', () => slack.connections > 0);
  });
  afterAll(async () => {
    await mandate.stop();
    await slack.close();
  });

  let asked = 0;
  async function askInSlack(overrides: Partial<ApprovalRequestInput> = {}) {
    const { title = `Send note ${(asked += 1)}.` } = overrides;
    const handle = await ask(mandate.client, { title, channels: ['slack'], ...overrides });
    /** The one message about it whose state is current. */
    const messageIn = (channel: string, fits: (message: SlackMessage) => boolean = () => true): Promise<SlackMessage> =>
      until(`a message in ${channel}`, () =>
        slack.messages.find(
          (message) =>
            message.channel === channel && message.blocks[0]?.text?.text.includes(title) === true && fits(message),
        ),
      );
    return { handle, requestId: requestIdOf(handle.workflowId), messageIn };
  }
  const hasButtons = ({ blocks }: SlackMessage): boolean => blocks.some(({ type }) => type === 'actions');

  it('approves with one press, records the account, and removes the buttons', async () => {
    const { handle, messageIn } = await askInSlack();
    const message = await messageIn(toAna, hasButtons);
    const payload = slack.pressPayload(message, 'Approve', 'UANA');

    expect(await slack.deliver(payload)).toBe(true);
    // Slack may deliver a press again.
    expect(await slack.deliver(payload)).toBe(true);

    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ by: 'ana' }] });
    const entries = await mandate.store.ledger.listEntries({ run: handle.workflowId, type: 'approval.decision' });
    expect(entries.map(({ body }) => body['provenBy'])).toMatchObject([
      { kind: 'channel', channel: 'slack', account: 'UANA' },
    ]);
    const ended = await messageIn(toBen, (each) => !hasButtons(each));
    await until('the line in the thread', () => slack.messages.find(({ thread_ts }) => thread_ts === ended.ts));
  });

  it('turns no address in a title into a link, and mentions approvers where they see it', async () => {
    const { handle, messageIn } = await askInSlack({ title: 'See https://example.org/login <!channel>' });
    const message = await messageIn(toAna, hasButtons);
    const mentions = message.blocks.flatMap(({ text }) => (text?.type === 'mrkdwn' ? [text.text] : []));

    await slack.press(message, 'Approve', 'UANA');
    await handle.result();
    const { ts } = await messageIn(toBen, (each) => !hasButtons(each));
    const line = await until('the line in the thread', () => slack.messages.find(({ thread_ts }) => thread_ts === ts));

    expect(mentions).toEqual(sharedChannel === undefined ? [] : ['<@UANA> <@UBEN>']);
    expect(line.blocks[0]?.text).toMatchObject({ type: 'plain_text', text: expect.stringContaining('https://') });
    expect(slack.messages.flatMap(({ links }) => links)).toEqual([]);
  });

  it.each([
    [4_000, ['Approve', 'Reject']],
    [20_000, ['Reject']],
  ])('offers Approve only with the whole text (%i characters)', async (length, buttons) => {
    const action = { kind: 'note', target: {}, payload: { text: `${'word '.repeat(length / 5)}THE-END` } };
    const { handle, messageIn } = await askInSlack({ action });

    const { blocks } = await messageIn(toAna, hasButtons);

    expect(blocks.flatMap(({ elements = [] }) => elements.map(({ text }) => text.text))).toEqual(buttons);
    expect(JSON.stringify(blocks).includes('THE-END')).toBe(buttons.includes('Approve'));
    await handle.cancel();
  });

  it('warns if another installation is connected to the app', async () => {
    const troubles: unknown[] = [];
    const stop = new AbortController();
    const other = createSlackChannel({ url: slack.url, botToken: 'xoxb-test', appToken: 'xapp-test' });
    const listening = other.receiveAnswersUntilAborted?.({
      onAnswer: () => Promise.resolve(),
      onTrouble: (trouble) => void troubles.push(trouble),
      listAddresses: () => Promise.resolve([]),
      signal: stop.signal,
    });

    await until('the warning', () => troubles[0]);
    stop.abort();
    await listening;

    expect(troubles).toMatchObject([{ message: expect.stringContaining('2 connections') }]);
    await until('one connection', () => slack.connections === 1);
  });

  it('asks for the reason of a rejection in a dialog', async () => {
    const { handle, messageIn } = await askInSlack();

    await slack.press(await messageIn(toBen, hasButtons), 'Reject', 'UBEN');
    expect(await slack.submit('UBEN', 'Not before Monday')).toBe(true);

    expect(await handle.result()).toMatchObject({
      status: 'rejected',
      decisions: [{ by: 'ben', reason: 'Not before Monday' }],
    });
  });

  it('asks for the reason of an approval that needs one', async () => {
    const { handle, messageIn } = await askInSlack({ rule: { needsReason: true }, irreversible: true });

    await slack.press(await messageIn(toAna, hasButtons), 'Approve', 'UANA');
    await slack.submit('UANA', 'I read it');

    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ reason: 'I read it' }] });
  });

  it('refuses a person who is not an approver, in a message that only they see', async () => {
    const { handle, messageIn } = await askInSlack();
    const message = await messageIn(toAna, hasButtons);

    await slack.press(message, 'Approve', 'UEVE');

    const told = await until('the refusal', () =>
      slack.messages.find(({ text }) => text.includes("aren't an approver")),
    );
    expect(told.onlyFor ?? told.channel).toBe(sharedChannel === undefined ? toAna : 'UEVE');
    slack.messages.splice(slack.messages.indexOf(told), 1);
    await handle.cancel();
  });

  it('posts the request again if its message was deleted', async () => {
    const { handle, requestId, messageIn } = await askInSlack({ editable: ['text'], rule: { quorum: 2 } });
    const deleted = await messageIn(toAna, hasButtons);
    await messageIn(toBen, hasButtons);
    slack.messages.splice(slack.messages.indexOf(deleted), 1);

    await editAs(mandate, requestId, 'ben', { text: 'Ship it on Tuesday.' });
    const after = await messageIn(toAna, ({ blocks }) => JSON.stringify(blocks).includes('Tuesday'));
    await slack.press(after, 'Approve', 'UANA');

    expect(await handle.result()).toMatchObject({ status: 'approved' });
    await messageIn(toAna, (each) => each.ts === after.ts && !hasButtons(each));
  });

  it('connects again when Slack ends a connection, and leaves none open', async () => {
    const { handle, messageIn } = await askInSlack();
    const message = await messageIn(toAna, hasButtons);

    const { opened } = slack;
    slack.refreshConnections();
    await until('a single new connection', () => slack.opened > opened && slack.connections === 1);

    expect(await slack.press(message, 'Approve', 'UANA')).toBe(true);
    expect(await handle.result()).toMatchObject({ status: 'approved' });
  });

  it('does not acknowledge a press while Mandate is away; the same button works afterwards', async () => {
    const { handle, messageIn } = await askInSlack();
    const message = await messageIn(toAna, hasButtons);
    await mandate.rest();
    await until('the end of the connection', () => slack.connections === 0);
    expect(await slack.press(message, 'Approve', 'UANA')).toBe(false);

    await mandate.work(['worker']);
    await until('the connection', () => slack.connections > 0);

    expect(await slack.press(message, 'Approve', 'UANA')).toBe(true);
    expect(await handle.result()).toMatchObject({ status: 'approved' });
  });

  it('takes the same press as a signed request, where Slack sends it to the page', async () => {
    const { store, client, config } = mandate;
    const notifications = {
      ...config.notifications,
      slack: { ...config.notifications.slack!, signingSecret: SIGNING_SECRET },
    };
    const library = createMandate(client);
    const incoming = await createIncomingOptions({ ...config, notifications }, { client, store, mandate: library });
    const options = {
      store,
      mandate: library,
      cancelStandingApproval: async () => undefined,
      operators: undefined,
      ...incoming,
    };
    const server = await startPageServer(options, '127.0.0.1', 0);
    const { handle, messageIn } = await askInSlack();
    const payload = slack.pressPayload(await messageIn(toBen, hasButtons), 'Approve', 'UBEN');
    const body = new URLSearchParams({ payload: JSON.stringify(payload) }).toString();
    const post = (headers: Record<string, string>): Promise<Response> =>
      fetch(`http://127.0.0.1:${server.port}/channels/slack`, {
        method: 'POST',
        body,
        headers: { 'content-type': 'application/x-www-form-urlencoded', ...headers },
      });

    expect((await post(slack.sign(`${body}&forged`))).status).toBe(401);
    expect((await post(slack.sign(body))).status).toBe(200);

    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ by: 'ben' }] });
    await server.close();
  });

  it('delivers messages later when the app was removed and added again', async () => {
    slack.removeApp();
    const { handle, requestId, messageIn } = await askInSlack();
    const why = await until('the failed delivery', () =>
      mandate.store.notifications.describeUnreachedApprovers(requestId),
    );
    expect(why).toContain('account_inactive');

    slack.addApp();
    const message = await messageIn(toAna, hasButtons);
    await until('the connection', () => slack.connections > 0);

    expect(await slack.press(message, 'Approve', 'UANA')).toBe(true);
    expect(await handle.result()).toMatchObject({ status: 'approved' });
  });
});
