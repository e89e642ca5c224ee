import { beforeEach, expect, it } from 'vitest';
import { hashReplyToken } from '../../../src/notifications/mail-secret.ts';
import { judgeMail, type MailJudgement } from '../../../src/activities/reply/judge-mail.ts';
import { extractMailEvidence } from '../../../src/mailbox/read-message.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { addPerson } from '../../support/people.ts';

const ANA = 'ana@example.org';
const OURS = 'approvals@mandate.example';
const RECEIVER = 'mx.mandate.example';
const CODE = `mdt_${'a1'.repeat(16)}`;
const OTHER = `mdt_${'b2'.repeat(16)}`;
const TIME = '2026-03-01T12:00:00.000Z';

interface Sent {
  /** Who really sent it, as the receiving server found out; it vouches for nobody else. */
  readonly as: string;
  readonly from?: string;
  readonly headers?: readonly string[];
  readonly inReplyTo?: string;
  readonly text: string;
  /** What the quotation of our message holds. */
  readonly code?: string;
}

describeOnSqlite('an answer by mail', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    const database = await fresh();
    store = await database.open();
    await store.migrate();
    await addPerson(database, 'ana', ANA);
    await addPerson(database, 'ben', 'ben@example.org');
    await put('m1', CODE);
    await put('m2', OTHER);
  });

  const put = (id: string, code: string, more = {}): Promise<void> =>
    store.mails.saveMail({
      messageId: `<${id}@mandate.example>`,
      notificationId: 'n1',
      requestId: `q of ${id}`,
      run: 'r',
      principal: 'ana',
      address: ANA,
      subject: 'Send a note',
      digest: `sha256:${'5'.repeat(64)}`,
      tokenHash: hashReplyToken(code),
      sentAt: TIME,
      ...more,
    });

  let count = 0;
  async function judge({
    as,
    from = as,
    headers = [],
    inReplyTo = '<m1@mandate.example>',
    text,
    code = CODE,
  }: Sent): Promise<MailJudgement> {
    const raw = [
      `Authentication-Results: ${RECEIVER}; spf=pass smtp.mailfrom=${as}`,
      `From: ${from}`,
      `In-Reply-To: ${inReplyTo}`,
      ...headers,
      '',
      text,
      `> Code: ${code}`,
    ];
    const evidence = {
      via: 'mail' as const,
      id: String((count += 1)).padStart(64, '0'),
      ...(await extractMailEvidence(Buffer.from(raw.join('\r\n')), true)),
      authservId: RECEIVER,
      receivedAt: TIME,
    };
    return judgeMail(evidence, { store, now: TIME, ours: OURS });
  }

  it('only rejects if our message did not show the whole request', async () => {
    const code = `mdt_${'d4'.repeat(16)}`;
    await put('m3', code, { hidden: 'diff' });
    const reply = { as: ANA, inReplyTo: '<m3@mandate.example>', code };

    expect(await judge({ ...reply, text: 'APPROVE' })).toMatchObject({ kind: 'refused', why: 'not_shown' });
    expect(await judge({ ...reply, text: 'REJECT: no' })).toMatchObject({ kind: 'decision', verdict: 'reject' });
  });

  it.each<[string, string, Partial<Sent>, string | null]>([
    ['no_decision', 'DISAPPROVE', { text: 'DISAPPROVE' }, ANA],
    ['no_decision', 'a sentence', { text: 'I do not approve' }, ANA],
    ['no_decision', 'only the quotation', { text: '' }, ANA],
    ['bad_token', 'no code', { code: 'gone' }, ANA],
    ['bad_token', 'the code of another request', { code: OTHER.replace('b2', 'c3') }, ANA],
    ['unauthenticated', 'a forged sender', { as: 'eve@attacker.example', from: ANA }, ANA],
    [
      'unauthenticated',
      'results that the sender wrote',
      {
        as: 'eve@attacker.example',
        from: ANA,
        headers: [`Authentication-Results: ${RECEIVER}; dkim=pass header.d=example.org`],
      },
      ANA,
    ],
    ['not_an_approver', 'somebody else', { as: 'eve@attacker.example' }, 'eve@attacker.example'],
    ['not_an_approver', 'a colleague', { as: 'ben@example.org' }, 'ben@example.org'],
    [
      'not_an_approver',
      'a name like an address',
      { as: 'eve@attacker.example', from: `"${ANA}" <eve@attacker.example>` },
      'eve@attacker.example',
    ],
    ['automatic', 'a vacation responder', { headers: ['Auto-Submitted: auto-replied'] }, null],
    ['not_an_approver', 'a list', { as: 'eve@attacker.example', headers: ['Precedence: list'] }, null],
    ['not_an_approver', 'a stranger in another name', { as: 'x@y.example', from: 'carl@innocent.example' }, null],
    ['not_an_approver', 'our own address', { as: OURS }, null],
  ])('decides nothing as %s: %s', async (why, _what, sent, answerTo) => {
    const judged = await judge({ as: ANA, text: 'APPROVE', ...sent });

    expect(judged).toMatchObject({ kind: 'refused', why, run: 'r' });
    expect(judged.sender?.address ?? null).toBe(answerTo);
    expect((await store.mails.findMails(['<m1@mandate.example>']))[0]?.usedBy).toBeNull();
  });

  it("gives only the message's present recipient its subject back", async () => {
    const readSubject = async (as: string) => (await judge({ as, text: 'What is this?' })).sender?.subject;

    expect(await readSubject(ANA)).toBe('Send a note');
    expect(await readSubject('ben@example.org')).toBe('[Mandate approval]');
    await store.principals.update('ana', { email: 'ana@new.example' }, { by: 'gus', time: TIME });
    expect(await readSubject(ANA)).toBe('[Mandate approval]');
  });

  it('decides nothing when the person has another address since', async () => {
    await store.principals.update('ana', { email: 'ana@new.example' }, { by: 'gus', time: TIME });

    expect(await judge({ as: ANA, text: 'APPROVE' })).toMatchObject({ kind: 'refused', why: 'not_an_approver' });
  });

  it('is the same decision when it is judged again, also after its code was freed', async () => {
    const sent = { as: ANA, text: 'APPROVE' };
    const first = await judge(sent);
    if (first.kind === 'decision') await store.mails.makeMailUsableAgain(first);

    // The same mail.
    count -= 1;
    expect(first).toMatchObject({ kind: 'decision' });
    expect(await judge(sent)).toEqual(first);
  });

  it('is known by its code where the mail service has given our message another id', async () => {
    const inReplyTo = '<0102018f3c@email.amazonses.com>';

    expect(await judge({ as: ANA, text: 'APPROVE', inReplyTo })).toMatchObject({
      kind: 'decision',
      messageId: '<m1@mandate.example>',
    });
    expect(await judge({ as: ANA, text: 'APPROVE', inReplyTo, code: 'gone' })).toMatchObject({ why: 'not_a_reply' });
    expect(await judge({ as: 'ben@example.org', text: 'APPROVE', inReplyTo, code: OTHER })).toMatchObject({
      why: 'not_an_approver',
    });
  });

  it('decides once; later mails change nothing', async () => {
    const first = await judge({ as: ANA, text: 'reject: not on a Friday' });

    expect(first).toMatchObject({ kind: 'decision', principal: 'ana', verdict: 'reject', reason: 'not on a Friday' });
    expect(await judge({ as: ANA, text: 'APPROVE' })).toMatchObject({ kind: 'refused', why: 'used_token' });
  });
});
