import { expect, it } from 'vitest';
import type { Channel } from '../../../src/notifications/channel.ts';
import { recordAnswer, type JudgedAnswer } from '../../../src/activities/reply/judge-answer.ts';
import type { AnswerEvidence } from '../../../src/contract/answer.ts';
import type { SentMail } from '../../../src/store/notification/mails.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';

const TIME = '2021-03-01T12:00:00.000Z';
const CODE_HASH = 'c'.repeat(64);
const SENT: SentMail = {
  messageId: 'message-1',
  notificationId: 'notification-1',
  requestId: 'request-1',
  run: 'run-1',
  principal: 'ana',
  channel: 'chat',
  address: 'account-of-ana',
  subject: 'Refund 200',
  digest: `sha256:${'5'.repeat(64)}`,
  tokenHash: CODE_HASH,
  sentAt: TIME,
};
const APPROVAL: AnswerEvidence = {
  via: 'chat',
  id: '1'.repeat(64),
  codeHash: CODE_HASH,
  from: 'account-of-ana',
  messageId: null,
  verdict: 'approve',
  receivedAt: TIME,
};
const CHAT: Channel = {
  name: 'chat',
  findAddress: (person) => Promise.resolve(`account-of-${person}`),
  send: () => Promise.resolve(undefined),
};

type Answer = (changes?: Partial<AnswerEvidence>) => Promise<JudgedAnswer>;

describeOnSqlite('an answer in a channel', (fresh) => {
  async function send(message: Partial<SentMail> = {}): Promise<Answer> {
    const store = await openFresh(fresh);
    await store.mails.saveMail({ ...SENT, ...message });
    return (changes) => recordAnswer({ ...APPROVAL, ...changes }, CHAT, { store, now: TIME });
  }

  it('decides as the recipient of the message, and uses up its code', async () => {
    const answer = await send();

    expect(await answer()).toMatchObject({ kind: 'decision', principal: 'ana', digest: SENT.digest });
    expect(await answer({ id: '2'.repeat(64) })).toMatchObject({ kind: 'refused', why: 'used_token' });
  });

  it.each<[string, Partial<SentMail>, Partial<AnswerEvidence>, string]>([
    ['with an unknown code', {}, { codeHash: 'd'.repeat(64) }, 'bad_token'],
    ['with the code of another channel', { channel: 'phone' }, {}, 'bad_token'],
    ['from another account', {}, { from: 'account-of-ben' }, 'not_an_approver'],
    ['from a former account of the person', { address: 'former' }, { from: 'former' }, 'not_an_approver'],
    ['if it approves what the message has not shown', { hidden: 'files' }, {}, 'not_shown'],
  ])('is refused %s', async (_, message, changes, why) => {
    const answer = await send(message);

    expect(await answer(changes)).toMatchObject({ kind: 'refused', why });
  });
});
