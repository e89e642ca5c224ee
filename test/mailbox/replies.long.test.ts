import path from 'node:path';
import { ImapFlow } from 'imapflow';
import Sqlite from 'libsql';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { newId } from '../../src/lib/new-id.ts';
import { createMailCodeDeriver } from '../../src/notifications/mail-secret.ts';
import { verifyAuthorOfMessageReply } from '../../src/activities/reply/verify-mail.ts';
import { canonicalize, sha256Hex } from '../../src/contract/canonical.ts';
import type { ReplyOutcome } from '../../src/contract/reply.ts';
import { MAIL_SECRET, startMailWorld, type MailWorld, type SentReply } from '../support/mail-world.ts';
import { askByMail } from '../support/mailed-requests.ts';
import { updates } from '../../src/workflows/messages.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { addPerson } from '../support/people.ts';
import type { TakenMessage } from '../support/smtp-inbox.ts';
import { until } from '../support/until.ts';

const ANA = 'ana@example.org';

describe('the id of a reply', () => {
  it('is the same for the same mail, and needs the secret', () => {
    const of = { mailbox: 'approvals@mail.example.org/INBOX', uidValidity: '1764300000', uid: 42 };

    const id = createMailCodeDeriver(MAIL_SECRET).createEvidenceId(of);

    expect(createMailCodeDeriver(MAIL_SECRET).createEvidenceId({ ...of })).toBe(id);
    expect(createMailCodeDeriver(MAIL_SECRET).createEvidenceId({ ...of, uid: 43 })).not.toBe(id);
    expect(createMailCodeDeriver(Buffer.alloc(32, 6).toString('base64')).createEvidenceId(of)).not.toBe(id);
    expect(id).not.toBe(sha256Hex(canonicalize(of)));
  });
});

describe.skipIf(inject('dovecotTrouble') !== '')('a reply in the mailbox', () => {
  let world: MailWorld;
  let mandate: Mandate;
  let began: string;
  beforeAll(async () => {
    began = new Date().toISOString();
    world = await startMailWorld();
    mandate = await startMandate({ env: { ...world.env, MANDATE_TRUST_NAMESPACE: 'no' }, roles: ['worker', 'mail'] });
    const database = { execute: async (statement: string) => inStore(mandate, statement) };
    await addPerson(database, 'ana', ANA);
    await addPerson(database, 'ben', 'ben@example.org');
  });
  afterAll(async () => {
    await mandate.stop();
    await world.close();
  });

  /** Sends a reply, waits until it was judged, and returns its outcome and the answer to the sender. */
  async function outcomeOf(
    letter: TakenMessage,
    reply: SentReply,
  ): Promise<{ outcome: ReplyOutcome; told: TakenMessage[] }> {
    const before = await ended();
    const sent = world.people.messages.length;
    await world.answer(letter, reply);
    const outcome = await until(
      'a reply to be judged',
      async () => (await ended()).find(({ id }) => !before.some((each) => each.id === id))?.outcome,
    );
    return { outcome, told: world.people.messages.slice(sent) };
  }

  const outcomes = new Map<string, ReplyOutcome>();
  async function ended(): Promise<{ id: string; outcome: ReplyOutcome }[]> {
    // Temporal's lists are updated with a delay.
    const query = `WorkflowType = "reply" AND StartTime > "${began}"`;
    for await (const { workflowId, status } of mandate.client.workflow.list({ query })) {
      if (status.name !== 'COMPLETED' || outcomes.has(workflowId)) continue;
      outcomes.set(workflowId, await mandate.client.workflow.getHandle(workflowId).result());
    }
    return [...outcomes].map(([id, outcome]) => ({ id, outcome }));
  }

  it('decides if it is genuine, with a proof that is valid only for this decision', async () => {
    const asked = await askByMail(mandate, world);

    const { outcome, told } = await outcomeOf(asked.letter, { as: ANA, text: 'reject: not on a Friday' });

    expect(outcome).toMatchObject({ outcome: 'decided', requestId: asked.requestId });
    const [sent] = await mandate.store.mails.findMails([asked.letter.parsed.messageId ?? '']);
    const decisionId = sent?.usedBy ?? '';
    const input = {
      requestId: asked.requestId,
      createdAt: new Date().toISOString(),
      arrivedAt: new Date().toISOString(),
      decision: { verdict: 'reject' as const, reason: 'not on a Friday', decisionId, proof: `mail.${decisionId}` },
    };
    expect(await verifyAuthorOfMessageReply(input, mandate.store)).toMatchObject({
      ok: true,
      by: 'ana',
      digest: asked.item.digest,
      provenBy: { kind: 'mail', messageId: asked.letter.parsed.messageId },
      attestedAt: expect.stringMatching(/^\d{4}-.*Z$/) as string,
    });
    for (const changed of [
      { verdict: 'approve' as const },
      { reason: 'another' },
      { by: 'ben' },
      { proof: 'mail.another' },
      { edits: { body: 'x' } },
      { decisionId: 'another' },
    ]) {
      const forged = { ...input, decision: { ...input.decision, ...changed } };
      expect(await verifyAuthorOfMessageReply(forged, mandate.store)).toMatchObject({
        ok: false,
        outcome: 'NotAnApprover',
      });
    }
    expect(await verifyAuthorOfMessageReply({ ...input, requestId: 'another' }, mandate.store)).toMatchObject({
      ok: false,
    });
    expect(told).toHaveLength(1);
    expect(told[0]).toMatchObject({ to: [ANA] });
    expect(told[0]?.parsed.inReplyTo).toBeDefined();
  });

  it('can be repeated if it was incomplete, but not after a global stop', async () => {
    const asked = await askByMail(mandate, world, { rule: { needsReason: true } });
    const { globalStops } = mandate.store;
    const order = () => ({ orderId: newId(), by: 'olga', reason: 'a drill', time: new Date().toISOString() });

    const bare = await outcomeOf(asked.letter, { as: ANA, text: 'APPROVE' });
    await globalStops.stopEverything(order());
    const frozen = await outcomeOf(asked.letter, { as: ANA, text: 'APPROVE: read it' });
    while ((await globalStops.resumeNextStep(order())) !== undefined);
    const after = await outcomeOf(asked.letter, { as: ANA, text: 'APPROVE: read it' });

    expect([bare, frozen, after].map(({ outcome }) => outcome)).toMatchObject([
      { outcome: 'decided', answer: { outcome: 'Invalid', message: expect.stringContaining('reason: is missing') } },
      { outcome: 'decided', answer: { outcome: 'Frozen' } },
      { outcome: 'refused', why: 'used_token' },
    ]);
    expect(after.told[0]?.parsed.text).toContain(`or run: mandate inbox ${asked.requestId}`);
  });

  it('is recorded if it contains no decision, and is answered once per notification', async () => {
    const asked = await askByMail(mandate, world);

    const first = await outcomeOf(asked.letter, { as: ANA, text: 'DISAPPROVE' });
    const second = await outcomeOf(asked.letter, { as: ANA, text: 'hm' });

    expect(first.outcome).toEqual({ outcome: 'refused', why: 'no_decision' });
    expect(first.told.map(({ to }) => to)).toEqual([[ANA]]);
    expect(first.told[0]?.parsed).toMatchObject({
      subject: `Re: ${asked.letter.parsed.subject}`,
      text: expect.stringContaining("the first line of your reply isn't a decision") as string,
    });
    expect(first.told[0]?.parsed.headers.get('auto-submitted')).toBe('auto-replied');
    expect(second.told).toEqual([]);
    expect(await asked.status()).toBe('pending');
    const refused = await mandate.store.ledger.listEntries({
      run: `approval/${asked.requestId}`,
      type: 'mail.refused',
    });
    expect(refused.map(({ body }) => body)).toMatchObject([
      { via: 'mail', why: 'no_decision', requestId: asked.requestId },
      { why: 'no_decision' },
    ]);
    expect(JSON.stringify(refused)).not.toContain('mdt_');
  });

  it('is no decision if it is too large or malformed, and does not block later ones', async () => {
    const asked = await askByMail(mandate, world);

    const large = await outcomeOf(asked.letter, { as: ANA, text: `APPROVE\n\n${'x'.repeat(70)}\n`.repeat(30_000) });
    const broken = await outcomeOf(asked.letter, {
      as: ANA,
      raw: `From: ${ANA}\r\nIn-Reply-To: ${asked.letter.parsed.messageId}\r\nContent-Type: multipart/mixed; boundary=x\r\n\r\n--x\r\nContent-Type: text/plain; charset=none-such\r\nContent-Transfer-Encoding: base64\r\n\r\n\u0000!!\r\n--y`,
    });
    const strange = await outcomeOf(asked.letter, {
      as: null,
      raw: `From: eve@attacker.example\r\nReferences:${`\r\n ${'\u{1f600}'.repeat(100)}`.repeat(60)}\r\n x\r\n\r\nAPPROVE\r\n`,
    });
    const answered = await outcomeOf(asked.letter, { as: ANA, text: 'REJECT: no' });
    await until('all of them to be seen', async () => (await world.dovecot.unseen()) === 0);

    expect(large.outcome).toEqual({ outcome: 'refused', why: 'bad_token' });
    expect(broken.outcome).toEqual({ outcome: 'refused', why: 'bad_token' });
    expect(strange.outcome).toEqual({ outcome: 'refused', why: 'not_a_reply' });
    expect(answered.outcome).toMatchObject({ outcome: 'decided' });
  });

  it('is read after the mail server was unavailable', async () => {
    const asked = await askByMail(mandate, world);
    await world.dovecot.stop();
    await world.dovecot.start();

    const { outcome } = await outcomeOf(asked.letter, { as: ANA, text: 'REJECT: later' });

    expect(outcome).toMatchObject({ outcome: 'decided' });
  });

  it('is submitted once and then marked as seen', async () => {
    const asked = await askByMail(mandate, world);
    await mandate.rest(['mail']);
    await world.answer(asked.letter, { as: ANA, text: 'REJECT: no' });
    expect(await world.dovecot.unseen()).toBe(1);
    const before = (await ended()).length;

    await mandate.work(['mail']);
    await until('the mail to be seen', async () => (await world.dovecot.unseen()) === 0);
    await until('the reply to be judged', async () => (await ended()).length === before + 1);

    const everything = await world.dovecot.count();
    expect(await ended()).toHaveLength(before + 1);
    expect(everything).toBeGreaterThan(0);
  });

  it('is refused if it was not submitted by the mail reader', async () => {
    const [real] = await ended();
    const { events = [] } = await mandate.client.workflow.getHandle(real?.id ?? '').fetchHistory();
    const payload = events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[0]?.data;
    const given = JSON.parse(Buffer.from(payload ?? []).toString()) as { evidence: object; signature: string };

    const outcome = await mandate.client.workflow.execute('reply', {
      taskQueue: 'mandate',
      workflowId: 'reply/forged',
      args: [{ ...given, evidence: { ...given.evidence, verdict: 'approve' } }],
    });

    expect(outcome).toEqual({ outcome: 'refused', why: 'forged' });
    expect(JSON.stringify(given)).not.toContain('mdt_');
  });

  it('counts even if an update used the id of the decision', async () => {
    const asked = await askByMail(mandate, world);
    const decisionId = `mail-${createMailCodeDeriver(MAIL_SECRET).createEvidenceId(await nextMail(world))}`;
    const approval = mandate.client.workflow.getHandle(`approval/${asked.requestId}`);
    const forged = await approval.executeUpdate(updates.decide, {
      updateId: decisionId,
      args: [{ by: 'ana', verdict: 'approve', digest: asked.item.digest }],
    });

    await world.answer(asked.letter, { as: ANA, text: 'REJECT: no' });

    expect(forged).toMatchObject({ outcome: 'NotAnApprover' });
    await until('the answer to count', async () => (await asked.status()) === 'rejected');
    const [sent] = await mandate.store.mails.findMails([asked.letter.parsed.messageId ?? '']);
    expect(sent?.usedBy).toBe(decisionId);
  });

  it('is judged even if another workflow had a predictable id', async () => {
    const asked = await askByMail(mandate, world);
    const workflowId = `reply/${sha256Hex(canonicalize(await nextMail(world)))}`;
    const { workflow } = mandate.client;
    await (await workflow.start('anything', { workflowId, taskQueue: 'of-nobody' })).terminate();

    await world.answer(asked.letter, { as: ANA, text: 'REJECT: no' });

    const [sent] = await until('the answer to be judged', async () => {
      const found = await mandate.store.mails.findMails([asked.letter.parsed.messageId ?? '']);
      return found.some(({ usedBy }) => usedBy !== null) && found;
    });
    expect(await mandate.store.mails.getDecision(sent?.usedBy ?? '')).toMatchObject({ principal: 'ana', reason: 'no' });
  });
});

/** Executes SQL directly on the database. */
async function inStore(mandate: Mandate, statement: string): Promise<void> {
  const database = new Sqlite(path.join(mandate.folder, 'mandate.db'), { timeout: 5_000 });
  database.exec(statement);
  database.close();
}

/** Predicts the id of the next mail. */
async function nextMail({ dovecot }: MailWorld): Promise<{ mailbox: string; uidValidity: string; uid: number }> {
  const { host, hostname, port, username, password } = new URL(dovecot.url);
  const auth = { user: decodeURIComponent(username), pass: decodeURIComponent(password) };
  const client = new ImapFlow({ host: hostname, port: Number(port), secure: false, auth, logger: false });
  await client.connect();
  try {
    const { uidValidity, uidNext } = await client.mailboxOpen('INBOX', { readOnly: true });
    return { mailbox: `${username}@${host}/INBOX`, uidValidity: String(uidValidity), uid: uidNext };
  } finally {
    await client.logout();
  }
}
