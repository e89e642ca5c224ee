import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { lookUpRequest } from '../../src/client/approval/look-up-request.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { requestIdOf } from '../../src/contract/ids.ts';
import { updates } from '../../src/workflows/messages.ts';
import { ask } from '../support/ask.ts';
import { startMailWorld, type MailWorld } from '../support/mail-world.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import type { TakenMessage } from '../support/smtp-inbox.ts';
import { until } from '../support/until.ts';

const ANA = 'ana@example.org';
const BEN = 'ben@example.org';

describe.skipIf(inject('dovecotTrouble') !== '')('a request by mail', () => {
  let world: MailWorld;
  let mandate: Mandate;
  beforeAll(async () => {
    world = await startMailWorld();
    // Local access proves nothing here; only mails count.
    mandate = await startMandate({ env: { ...world.env, MANDATE_TRUST_NAMESPACE: 'no' }, roles: ['worker', 'mail'] });
    for (const [id, email] of [
      ['ana', ANA],
      ['ben', BEN],
      ['cleo', null],
    ] as const) {
      await mandate.store.principals.add({ id, kind: 'person', groups: [], email }, { by: 'gus', time: TIME });
    }
  });
  afterAll(async () => {
    await mandate.stop();
    await world.close();
  });

  const TIME = '2026-01-01T00:00:00.000Z';
  const askByMail = (overrides: Partial<ApprovalRequestInput> = {}) =>
    ask(mandate.client, { channels: ['mail'], ...overrides });
  const about =
    (requestId: string, text: RegExp | string = '') =>
    ({ parsed }: TakenMessage): boolean =>
      (parsed.text ?? '').includes(requestId) && new RegExp(text).test(parsed.text ?? '');

  it('is approved by replies, each recorded with its proof, and all approvers are told the result', async () => {
    const handle = await askByMail({ rule: { quorum: 2 } });
    const requestId = requestIdOf(handle.workflowId);
    const [toAna, toBen] = await Promise.all([ANA, BEN].map((each) => world.letterTo(each, about(requestId))));

    await world.answer(toAna!, { as: ANA, text: 'Approve: looks right' });
    await world.letterTo(ANA, ({ parsed }) =>
      /Your approval was recorded\. The request is still open/.test(parsed.text ?? ''),
    );
    await world.answer(toBen!, { as: BEN, text: 'APPROVE' });

    expect(await handle.result()).toMatchObject({ status: 'approved' });
    const entries = await mandate.store.ledger.listEntries({ run: handle.workflowId });
    const decisions = entries.filter(({ type }) => type === 'approval.decision').map(({ body }) => body);
    expect(decisions).toMatchObject([
      {
        by: 'ana',
        verdict: 'approve',
        reason: 'looks right',
        provenBy: { kind: 'mail', messageId: toAna?.parsed.messageId },
      },
      { by: 'ben', verdict: 'approve', provenBy: { kind: 'mail', messageId: toBen?.parsed.messageId } },
    ]);
    for (const [address, letter] of [
      [ANA, toAna],
      [BEN, toBen],
    ] as const) {
      const ended = await world.letterTo(address, about(requestId, /^Approved: /));
      expect(ended.parsed).toMatchObject({ inReplyTo: letter?.parsed.messageId });
      expect(ended.parsed.text).toMatch(/^Decision: ana approved.*; ben approved/m);
    }
  });

  it('tells a late approver how the request ended', async () => {
    const handle = await askByMail();
    const letter = await world.letterTo(ANA, about(requestIdOf(handle.workflowId)));
    await handle.cancel();
    await until(
      'its end',
      async () => (await lookUpRequest(mandate.client, requestIdOf(handle.workflowId))).status === 'cancelled',
    );

    await world.answer(letter, { as: ANA, text: 'APPROVE' });

    const told = await world.letterTo(ANA, ({ parsed }) => (parsed.text ?? '').includes('had closed'));
    expect(told.parsed.text).toContain('The request was cancelled.');
    const entries = await mandate.store.ledger.listEntries({ run: handle.workflowId });
    expect(entries.filter(({ type }) => type === 'mail.refused').map(({ body }) => body)).toMatchObject([
      { why: 'AlreadyDecided', verdict: 'approve' },
    ]);
  });

  it('continues if an approver has no address, and records that', async () => {
    const handle = await askByMail({ approvers: [{ id: 'ana' }, { id: 'cleo' }] });
    const letter = await world.letterTo(ANA, about(requestIdOf(handle.workflowId)));
    await world.answer(letter, { as: ANA, text: 'REJECT' });

    expect(await handle.result()).toMatchObject({
      status: 'rejected',
      decisions: [{ by: 'ana', verdict: 'reject', reason: 'no reason given' }],
    });
    const failed = await until('that being recorded', async () => {
      const entries = await mandate.store.ledger.listEntries({ run: handle.workflowId, type: 'notification.failed' });
      return entries.find(({ body }) => body['to'] === 'cleo');
    });
    expect(failed.body).toMatchObject({
      channel: 'mail',
      error: expect.stringContaining('cleo has no address for mail') as string,
    });
  });

  it('cannot be decided with an invalid mail proof', async () => {
    const handle = await askByMail();
    await world.letterTo(ANA, about(requestIdOf(handle.workflowId)));

    const answer = await handle.executeUpdate(updates.decide, {
      args: [{ verdict: 'approve', by: 'ana', decisionId: 'x', proof: 'mail.x' }],
    });

    expect(answer).toMatchObject({ outcome: 'NotAnApprover', status: 'pending' });
  });
});
