import { expect, it } from 'vitest';
import { verifyAuthorOfMessageReply } from '../../../src/activities/reply/verify-mail.ts';
import type { VerifyInput } from '../../../src/contract/approval/proof.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { addPerson } from '../../support/people.ts';

const RECEIVED = '2026-03-01T12:00:00.000Z';
const TOO_EARLY = {
  ok: false,
  outcome: 'Invalid',
  message: `The answer was received at ${RECEIVED}, before request r1 was made at 2026-03-01T12:05:00.001Z. Reply to the latest message about this request instead.`,
};
const DIFFERS = { ok: false, outcome: 'NotAnApprover', message: expect.stringContaining('differs') };

type Changes = Partial<VerifyInput['decision'] & Pick<VerifyInput, 'requestId'>>;

describeOnSqlite('an answer to a message of ours', (fresh) => {
  it.each<[string, string, object, Changes?]>([
    ['counts when it was received after the request was made', '2026-03-01T11:00:00.000Z', { ok: true, by: 'ana' }],
    ['counts when the clocks differ a little', '2026-03-01T12:05:00.000Z', { ok: true, by: 'ana' }],
    ['is invalid when the request was made later', '2026-03-01T12:05:00.001Z', TOO_EARLY],
    ['does not count for another request', RECEIVED, DIFFERS, { requestId: 'r2' }],
    ['does not count with another verdict', RECEIVED, DIFFERS, { verdict: 'reject' }],
    ['does not count under another name', RECEIVED, DIFFERS, { by: 'ben' }],
    ['does not count with added edits', RECEIVED, DIFFERS, { edits: { amount: 1 } }],
  ])('%s', async (_what, createdAt, expected, { requestId = 'r1', ...changes } = {}) => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    await addPerson(database, 'ana', 'ana@example.org');
    const mail = { messageId: '<a@b>', requestId: 'r1', principal: 'ana', digest: `sha256:${'5'.repeat(64)}` };
    const sent = {
      notificationId: 'n1',
      run: 'r',
      address: 'ana@example.org',
      subject: 's',
      tokenHash: 'a'.repeat(64),
    };
    await store.mails.saveMail({ ...mail, ...sent, sentAt: RECEIVED });
    const decisionId = `mail-${'7'.repeat(64)}`;
    await store.mails.saveDecision({ ...mail, decisionId, verdict: 'approve', receivedAt: RECEIVED }, RECEIVED);

    const verified = await verifyAuthorOfMessageReply(
      {
        requestId,
        createdAt,
        arrivedAt: '2026-03-01T13:00:00.000Z',
        decision: { verdict: 'approve', decisionId, proof: `mail.${decisionId}`, ...changes },
      },
      store,
    );

    expect(verified).toMatchObject(expected);
  });
});
