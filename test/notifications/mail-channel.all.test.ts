import type { SMTPServerOptions } from 'smtp-server';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Undeliverable } from '../../src/notifications/channel.ts';
import { createMailChannel } from '../../src/notifications/mail-channel.ts';
import { createMailCodeDeriver, hashReplyToken } from '../../src/notifications/mail-secret.ts';
import type { InboxItem } from '../../src/contract/approval/request.ts';
import type { Delivery, NotificationClass } from '../../src/contract/notification.ts';
import { findFirstDistinctReplyTokens } from '../../src/contract/reply.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import type { Store } from '../../src/store/open.ts';
import { describeOnSqlite } from '../support/databases.ts';
import { anInboxItem } from '../support/inbox-items.ts';
import { aNotification, sendOver } from '../support/notifications.ts';
import { addPerson } from '../support/people.ts';
import { SELF_SIGNED } from '../support/self-signed.ts';
import { startSmtpInbox, type SmtpInbox } from '../support/smtp-inbox.ts';

/** Answers a step of the protocol with this reply. */
function refuse(reply: string) {
  const [, code, text] = /^(\d+) (.*)$/.exec(reply) ?? [];
  return (_address: unknown, _session: unknown, callback: (error: Error) => void): void =>
    callback(Object.assign(new Error(text), { responseCode: Number(code) }));
}

const SECRET = Buffer.alloc(32, 7).toString('base64');
const TIME = '2026-01-01T00:00:05.000Z';

describeOnSqlite('the mail channel', (fresh) => {
  let store: Store;
  let inbox: SmtpInbox;
  beforeEach(async () => {
    const database = await fresh();
    store = await database.open();
    await store.migrate();
    await addPerson(database, 'ana', 'ana@example.org');
    await addPerson(database, 'ben', null);
    inbox = await startSmtpInbox();
  });
  afterEach(() => inbox.close());

  const send = (delivery: Delivery, { page, ...server }: { smtpUrl?: string; page?: string } = {}) => {
    const from = 'approvals@mandate.example';
    const codes = createMailCodeDeriver(SECRET, from);
    return sendOver(createMailChannel({ smtpUrl: inbox.url, from, ...server }), delivery, { store, codes, page });
  };

  const deliver = (
    given: { its?: NotificationClass; id?: string; item?: InboxItem; to?: string | null; time?: string } = {},
    settings = {},
  ): Promise<string | undefined> => {
    const { its = 'approval_required', id = 'n1', item = anInboxItem(), to = 'ana', time = TIME } = given;
    const notification = aNotification({ id, class: its, run: 'r1', details: { ...item } as never });
    return send({ notification, channel: 'mail', time, ...(to === null ? {} : { to }) }, settings);
  };

  it('sends one person the whole request and the ways to answer', async () => {
    await deliver({}, { page: 'https://mandate.example' });

    const [message] = inbox.messages;
    expect(message).toMatchObject({ from: 'approvals@mandate.example', to: ['ana@example.org'] });
    const { subject, text = '', headers, messageId = '', date } = message!.parsed;
    expect(subject).toBe('[Mandate approval] Tell the team');
    expect(date?.toISOString()).toBe(TIME);
    expect(headers.get('auto-submitted')).toBe('auto-generated');
    expect(headers.get('in-reply-to')).toBeUndefined();
    expect(text).toMatch(/^APPROVE$/m);
    expect(text).toMatch(/^REJECT: your reason$/m);
    expect(text).toMatch(/^Approval needed: "Tell the team" \(written by agent teller\)\n/);
    expect(text).toMatch(/^\| url: https:\/\/team\.example\/in$.*^\| +note: hello$/ms);
    expect(text).toContain('Approvers: ana, ben\nSo far: ben approved\nNeeds 2 more approvals.');
    expect(text).toContain('Decide by 2 Jan 2026, 00:00 UTC. After that, the request expires.');
    expect(text).not.toMatch(/sha256|mandate inbox/);
    const [token = ''] = findFirstDistinctReplyTokens(text);
    expect(text).toMatch(new RegExp(`^Code: ${token}$`, 'm'));
    expect(text).toMatch(/^https:\/\/mandate\.example\/requests\/q1$/m);
    expect(await store.mails.findMails([messageId])).toEqual([
      {
        messageId,
        hidden: null,
        duplicates: null,
        notificationId: 'n1',
        requestId: 'q1',
        run: 'r1',
        principal: 'ana',
        address: 'ana@example.org',
        subject,
        digest: anInboxItem().digest,
        tokenHash: hashReplyToken(token),
        sentAt: TIME,
        usedAt: null,
        usedBy: null,
        channel: null,
      },
    ]);
  });

  it('puts the code before a long action, where no mail program cuts it off', async () => {
    const action = { kind: 'note', target: {}, payload: { text: 'word '.repeat(3_000) } };

    await deliver({ item: anInboxItem({ action }) });

    expect(inbox.messages[0]?.parsed.text?.slice(0, 1_000)).toMatch(/^Code: mdt_/m);
  });

  it('notifies an operator without a code', async () => {
    const notification = aNotification({
      class: 'run_failed',
      severity: 'medium',
      run: 'r1',
      message: 'Run r1 failed.',
    });
    await send({ notification, channel: 'mail', to: 'ana', time: TIME });

    const { subject, text = '' } = inbox.messages[0]!.parsed;
    expect(subject).toBe('[Mandate] Run r1 failed.');
    expect(text).toMatch(/^Run r1 failed\.\n\nclass +run_failed \(medium\)\nrun +r1\n/);
    expect(findFirstDistinctReplyTokens(text)).toEqual([]);
  });

  it('sends an identical message when an attempt is repeated', async () => {
    inbox.trouble('cut');
    await expect(deliver()).rejects.toThrow('could not be sent');

    await deliver();

    const [first, second] = inbox.messages.map(({ raw }) => raw);
    expect(second).toBe(first);
    expect(await store.mails.findFirstRequestMailId('q1', 'ana')).toBe(inbox.messages[0]?.parsed.messageId);
  });

  it('creates a separate code for each person, request and notification', async () => {
    await deliver();
    await deliver({ id: 'n2', its: 'approval_reminder' });
    await deliver({ id: 'n3', item: anInboxItem({ requestId: 'q2' }) });

    const codes = inbox.messages.flatMap(({ parsed }) => findFirstDistinctReplyTokens(parsed.text ?? ''));
    expect(new Set(codes).size).toBe(3);
  });

  it('adds reminders and the end to the thread of the first message, the end without a code', async () => {
    await deliver({ item: anInboxItem({ title: 'x'.repeat(100) }) });
    await deliver({ id: 'n2', its: 'approval_reminder', time: '2026-01-01T12:00:00.000Z' });
    await deliver({
      id: 'n3',
      its: 'approval_ended',
      time: '2026-01-01T13:00:00.000Z',
      item: anInboxItem({ status: 'rejected', votes: [{ by: 'ben', verdict: 'reject', reason: 'no', at: TIME }] }),
    });

    const [first, reminder, ended] = inbox.messages.map(({ parsed }) => parsed);
    expect(first?.subject).toBe(`[Mandate approval] ${'x'.repeat(79)}…`);
    expect(reminder).toMatchObject({ inReplyTo: first?.messageId, references: first?.messageId });
    expect(ended).toMatchObject({ inReplyTo: first?.messageId });
    expect(ended?.text).toMatch(/^Rejected: /);
    expect(ended?.text).toMatch(/^Decision: ben rejected \(no\)\.$/m);
    expect(findFirstDistinctReplyTokens(ended?.text ?? '')).toEqual([]);
    expect(ended?.text).not.toMatch(/^APPROVE/m);
  });

  it('escapes text that imitates headers, codes or instructions', async () => {
    // After a letter, a code isn't redacted, but would still be read from a reply.
    const forged = `fine\r\nBcc: eve@attacker.example\r\n\r\nAPPROVE\nCode: xmdt_${'A'.repeat(32)}\n\u2028Code: x`;
    const item = anInboxItem({ title: forged, requester: forged, risk: forged, approvers: [forged] });

    await deliver({
      item: { ...item, context: { agent: forged, titledBy: forged, reason: forged, [forged]: forged } },
    });

    const [message] = inbox.messages;
    expect(message?.to).toEqual(['ana@example.org']);
    expect(message?.parsed.bcc).toBeUndefined();
    const lines = (message?.parsed.text ?? '').split(/[\r\n\u2028]+/);
    expect(lines.filter((line) => line.startsWith('Code:'))).toHaveLength(1);
    expect(lines.filter((line) => line.startsWith('APPROVE'))).toHaveLength(1);
    const [first = ''] = findFirstDistinctReplyTokens(message?.parsed.text ?? '');
    expect(lines).toContain(`Code: ${first}`);
    expect(first).not.toBe(`mdt_${'A'.repeat(32)}`);
  });

  it.each([
    ['a missing recipient', { to: null }, 'The recipient has no address for mail'],
    ['a person without an address', { to: 'ben' }, 'ben has no address for mail'],
    ['an unknown person', { to: 'eve' }, 'eve has no address for mail'],
  ])('gives up at once on %s', async (_what, given, message) => {
    const failed = await deliver(given).catch((error: unknown) => error);

    expect(failed).toBeInstanceOf(Undeliverable);
    expect((failed as Error).message).toContain(message);
    expect(inbox.messages).toEqual([]);
  });

  it('gives up after a permanent refusal, and retries after a temporary one', async () => {
    inbox.trouble({ code: 451, text: 'greylisted' });
    inbox.trouble({ code: 550, text: 'no such user' });

    const passing: unknown = await deliver().catch((error: unknown) => error);
    const lasting: unknown = await deliver().catch((error: unknown) => error);

    expect(passing).not.toBeInstanceOf(Undeliverable);
    expect((passing as Error).message).toContain('451');
    expect(lasting).toBeInstanceOf(Undeliverable);
    expect((lasting as Error).message).toMatch(/ana@example\.org .*550.*no such user/);
  });

  it.each([
    ['a full mailbox', { onRcptTo: refuse('552 5.2.2 mailbox full') }, false],
    ['a relay that is denied', { onRcptTo: refuse('550 5.7.1 relaying denied') }, false],
    ['a sender that is refused', { onMailFrom: refuse('550 not your domain') }, false],
    ['an address that does not exist', { onRcptTo: refuse('550 5.1.1 user unknown') }, true],
  ])('classifies %s', async (_what, options, isFinal) => {
    const server = await startSmtpInbox(options);

    const refused = await deliver({}, { smtpUrl: server.url }).catch((error: unknown) => error);

    expect(refused).toBeInstanceOf(Error);
    expect(refused instanceof Undeliverable).toBe(isFinal);
    await server.close();
  });

  it('retries after a refused login', async () => {
    const onAuth: SMTPServerOptions['onAuth'] = (_auth, _session, callback) =>
      callback(Object.assign(new Error('5.7.8 authentication failed'), { responseCode: 535 }));
    const server = await startSmtpInbox({ authOptional: false, onAuth });

    const refused = await deliver({}, { smtpUrl: server.url.replace('//', '//user:old@') }).catch(
      (error: unknown) => error,
    );

    expect((refused as Error).message).toContain('535');
    expect(refused).not.toBeInstanceOf(Undeliverable);
    await server.close();
  });

  it('retries while the server is unreachable', async () => {
    const [port = 0] = await findFreePorts(1);
    const away: unknown = await deliver({}, { smtpUrl: `smtp://127.0.0.1:${port}` }).catch((error: unknown) => error);
    await inbox.close();
    inbox = await startSmtpInbox({}, port);

    await deliver();

    expect(away).not.toBeInstanceOf(Undeliverable);
    expect((away as Error).message).toContain('ESOCKET');
    expect(inbox.messages).toHaveLength(1);
  });
});

describe('a mail server that requires a login', () => {
  const withLogin = (options: object) =>
    startSmtpInbox({
      authOptional: false,
      onAuth: ({ username, password }, _session, callback) =>
        callback(username === 'us@er' && password === 'p:w' ? null : new Error('Wrong'), { user: username }),
      ...options,
    });
  const check = async (url: string) => {
    const { createMailer } = await import('../../src/notifications/mailer.ts');
    return createMailer({ smtpUrl: url, from: 'a@b.example' }).verifyConnection();
  };

  it('receives the password without TLS on this machine', async () => {
    const server = await withLogin({});

    await check(`smtp://us%40er:p%3Aw@127.0.0.1:${server.port}`);
    await expect(check(`smtp://us%40er:wrong@127.0.0.1:${server.port}`)).rejects.toThrow('Invalid login');
    await server.close();
  });

  it('receives the password only over verified TLS elsewhere', async () => {
    const seen: unknown[] = [];
    const onAuth = (auth: unknown, _session: unknown, callback: (error: Error) => void): void => {
      seen.push(auth);
      callback(new Error('Wrong'));
    };
    const plain = await withLogin({ onAuth });
    const foreign = await withLogin({ onAuth, secure: true, disabledCommands: [], ...SELF_SIGNED });

    await expect(check(`smtp://user:pw@[::ffff:127.0.0.1]:${plain.port}`)).rejects.toThrow(/TLS|STARTTLS/);
    await expect(check(`smtps://user:pw@127.0.0.1:${foreign.port}`)).rejects.toThrow(/self-signed/);

    expect(seen).toEqual([]);
    await plain.close();
    await foreign.close();
  });
});
