import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { recordAnswer } from '../../../src/activities/reply/judge-answer.ts';
import { judgeMail } from '../../../src/activities/reply/judge-mail.ts';
import { extractMailEvidence } from '../../../src/mailbox/read-message.ts';
import type { Answer, Channel } from '../../../src/notifications/channel.ts';
import { hashReplyToken } from '../../../src/notifications/mail-secret.ts';
import { createNtfyChannel } from '../../../src/notifications/ntfy-channel.ts';
import { createPhoneAddress, formatPhoneAddress } from '../../../src/notifications/phone-address.ts';
import { handleInteraction } from '../../../src/notifications/slack/interaction.ts';
import type { SlackCall } from '../../../src/notifications/slack/web-api.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { until } from '../../support/until.ts';

// Version 0.4.0 generated this mail. Never update it, or the button values below.
const { code, tokenHash, digest, subject, lines } = JSON.parse(
  readFileSync(new URL('message-0.4.0.json', import.meta.url), 'utf8'),
) as Record<'code' | 'digest' | 'subject' | 'tokenHash', string> & { lines: string[] };

const TIME = '2021-03-01T12:00:00.000Z';
const ANA = 'ana@example.org';
const EVIDENCE = { id: '1'.repeat(64), receivedAt: TIME };
const DECIDED = { kind: 'decision', requestId: 'q1', principal: 'ana', digest };

describeOnSqlite('a message that version 0.4.0 sent', (fresh) => {
  async function saveSent(to: { address: string; channel?: string }): Promise<Store> {
    const store = await openFresh(fresh);
    await store.principals.add({ id: 'ana', kind: 'person', groups: [], email: ANA }, { by: 'gus', time: TIME });
    const ids = { messageId: '<m1@mandate.example>', notificationId: 'n1', requestId: 'q1', run: 'r1' };
    await store.mails.saveMail({ ...ids, ...to, principal: 'ana', subject, digest, tokenHash, sentAt: TIME });
    return store;
  }

  it.each([
    ['APPROVE', { verdict: 'approve' }],
    ['REJECT: too much', { verdict: 'reject', reason: 'too much' }],
  ])('takes the reply %s', async (reply, decision) => {
    const store = await saveSent({ address: ANA });
    const raw = [
      `Authentication-Results: mx.example; spf=pass smtp.mailfrom=${ANA}`,
      `From: ${ANA}`,
      `Subject: Re: ${subject}`,
      'In-Reply-To: <m1@mandate.example>',
      '',
      reply,
      ...lines.map((line) => `> ${line}`),
    ];
    const read = await extractMailEvidence(Buffer.from(raw.join('\r\n')), true);
    const evidence = { ...EVIDENCE, ...read, via: 'mail', authservId: 'mx.example' } as const;

    const judged = await judgeMail(evidence, { store, now: TIME, ours: undefined });

    expect(judged).toMatchObject({ ...DECIDED, ...decision, sender: { subject } });
  });

  it.each([
    ['mandate_approve', 'approve'],
    ['mandate_approve_reason', 'approve'],
    ['mandate_reject', 'reject'],
  ])('takes the Slack button %s', async (action_id, verdict) => {
    const store = await saveSent({ address: 'UANA', channel: 'slack' });
    const slack: Channel = { name: 'slack', findAddress: async () => 'UANA', send: async () => undefined };
    const judged: unknown[] = [];
    const onAnswer = async (answer: Answer): Promise<void> => {
      const said = { codeHash: hashReplyToken(answer.code), from: answer.from ?? null, verdict: answer.verdict };
      const evidence = { ...EVIDENCE, ...said, via: 'slack', messageId: null };
      judged.push(await recordAnswer(evidence, slack, { store, now: TIME }));
    };
    const user = { id: 'UANA' };
    const submitDialog: SlackCall = async (_method, opened) => {
      const state = { values: { reason: { reason: { value: 'checked' } } } };
      const view = { ...(opened as { view: object }).view, id: 'V1', callback_id: 'mandate_reason', state };
      await handleInteraction({ type: 'view_submission', user, view }, { call: submitDialog, onAnswer });
      return { ok: true };
    };
    const container = { message_ts: '1.1', channel_id: 'DANA' };
    const actions = [{ action_id, value: code, action_ts: '2.2' }];

    await handleInteraction(
      { type: 'block_actions', user, trigger_id: 't', container, actions },
      { call: submitDialog, onAnswer },
    );

    expect(judged).toMatchObject([{ ...DECIDED, verdict }]);
  });
});

it('reads the phone buttons of version 0.4.0', async () => {
  const taps = ['approve', 'approve-session', 'reject'].map((id) => ({
    event: 'message',
    id,
    time: 1,
    message: `${id} ${code}`,
  }));
  const server = createServer(
    (_, response) => void response.write(taps.map((tap) => `${JSON.stringify(tap)}\n`).join('')),
  );
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const phone = createPhoneAddress(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const answers: Answer[] = [];
  const stop = new AbortController();

  const receiving = createNtfyChannel(undefined).receiveAnswersUntilAborted?.({
    onAnswer: async (answer) => void answers.push(answer),
    onTrouble: () => undefined,
    listAddresses: async () => [formatPhoneAddress(phone)],
    signal: stop.signal,
  });
  await until('the taps', () => answers.length === taps.length);
  stop.abort();
  await receiving;
  server.close();

  expect(answers).toMatchObject([
    { code, verdict: 'approve' },
    { code, verdict: 'approve', forSession: true },
    { code, verdict: 'reject' },
  ]);
});
