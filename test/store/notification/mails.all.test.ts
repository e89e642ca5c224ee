import { expect, it } from 'vitest';
import type { MailDecision, SentMail } from '../../../src/store/notification/mails.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

const TIME = '2026-01-01T00:00:00.000Z';

function aMail(overrides: Partial<SentMail> = {}): SentMail {
  return {
    messageId: '<a@mandate.example>',
    notificationId: 'n1',
    requestId: 'q1',
    run: 'r1',
    principal: 'ana',
    address: 'ana@example.org',
    subject: '[Mandate approval] A note',
    digest: `sha256:${'a'.repeat(64)}`,
    tokenHash: 'b'.repeat(64),
    sentAt: TIME,
    ...overrides,
  };
}

function aDecision(overrides: Partial<MailDecision> = {}): MailDecision {
  const { messageId, requestId, principal, digest } = aMail();
  return {
    decisionId: 'mail-1',
    messageId,
    requestId,
    principal,
    digest,
    verdict: 'approve',
    receivedAt: TIME,
    ...overrides,
  };
}

describeOnEachDatabase('sent messages', (fresh) => {
  it('keep their first version, and are found by id', async () => {
    const { mails } = await openFresh(fresh);

    await mails.saveMail(aMail());
    await mails.saveMail(aMail({ address: 'eve@attacker.example' }));
    await mails.saveMail(aMail({ messageId: '<b@mandate.example>', sentAt: '2025-12-31T00:00:00.000Z' }));

    expect(await mails.findMails(['<a@mandate.example>', '<c@mandate.example>'])).toEqual([
      { ...aMail(), usedAt: null, usedBy: null, channel: null, hidden: null, duplicates: null },
    ]);
    expect(await mails.findMails([])).toEqual([]);
    expect(await mails.findFirstRequestMailId('q1', 'ana')).toBe('<b@mandate.example>');
    expect(await mails.findFirstRequestMailId('q1', 'ben')).toBeUndefined();
  });

  it('accept one decision, also when it is repeated or several arrive together', async () => {
    const { mails } = await openFresh(fresh);
    await mails.saveMail(aMail());
    const all = Array.from({ length: 10 }, (_, index) => aDecision({ decisionId: `mail-${index}` }));

    const outcomes = await Promise.all(all.map((decision) => mails.saveDecision(decision, TIME)));

    const decided = all.filter((_, index) => outcomes[index] === 'decided');
    expect(decided).toHaveLength(1);
    const [one = aDecision()] = decided;
    expect(await mails.saveDecision(one, TIME)).toBe('decided');
    expect(await mails.findMails([one.messageId])).toMatchObject([{ usedAt: TIME, usedBy: one.decisionId }]);
    expect(await mails.getDecision(one.decisionId)).toEqual(one);
    expect(
      await Promise.all(all.filter((each) => each !== one).map(({ decisionId }) => mails.getDecision(decisionId))),
    ).toEqual(Array.from({ length: 9 }, () => undefined));
  });

  it('cannot be answered if they do not exist', async () => {
    const { mails } = await openFresh(fresh);

    expect(await mails.saveDecision(aDecision({ reason: 'x' }), TIME)).toBe('used');
    expect(await mails.getDecision('mail-1')).toBeUndefined();
  });

  it('allow one reply for each address', async () => {
    const { mails } = await openFresh(fresh);
    const tell = (address: string, answeredTo: string, messageId = '<a@mandate.example>') =>
      mails.reserveReply({ messageId, address, answeredTo, time: TIME });

    expect(await tell('ana@example.org', 'first')).toBe(true);
    expect(await tell('ana@example.org', 'first')).toBe(true);
    expect(await tell('ana@example.org', 'second')).toBe(false);
    expect(await tell('eve@attacker.example', 'second')).toBe(true);
    expect(await tell('ana@example.org', 'second', '<b@mandate.example>')).toBe(true);
  });
});
