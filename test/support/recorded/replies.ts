import { randomBytes } from 'node:crypto';
import { createMailCodeDeriver } from '../../../src/notifications/mail-secret.ts';
import { lookUpRequest } from '../../../src/client/approval/look-up-request.ts';
import { requestIdOf } from '../../../src/contract/ids.ts';
import type { MailEvidence } from '../../../src/contract/reply.ts';
import { ask } from '../ask.ts';
import { MAIL_SECRET } from '../mail-world.ts';
import type { Path } from './path.ts';

/** Ana's reply to a mail about a request. */
function path(signed: boolean): Path {
  return async ({ mandate }) => {
    const now = new Date().toISOString();
    await mandate.store.principals.add(
      { id: 'ana', kind: 'person', groups: [], email: 'ana@example.org' },
      { by: 'recorder', time: now },
    );
    const handle = await ask(mandate.client);
    const { requestId, digest } = await lookUpRequest(mandate.client, requestIdOf(handle.workflowId));
    const messageId = `<${requestId}@mandate.example>`;
    await mandate.store.mails.saveMail({
      messageId,
      notificationId: requestId,
      requestId,
      run: handle.workflowId,
      principal: 'ana',
      address: 'ana@example.org',
      subject: 'Send a note',
      digest,
      tokenHash: 'f'.repeat(64),
      sentAt: now,
    });
    const id = randomBytes(32).toString('hex');
    const evidence: MailEvidence = {
      via: 'mail',
      id,
      from: 'ana@example.org',
      inReplyTo: messageId,
      references: null,
      messageId: `<${id}@example.org>`,
      autoSubmitted: null,
      precedence: null,
      returnPath: null,
      authenticationResults: ['mx.example.org; dkim=pass header.d=example.org'],
      authservId: 'mx.example.org',
      tokenHashes: ['f'.repeat(64)],
      verdict: 'approve',
      receivedAt: now,
    };
    const signature = signed ? createMailCodeDeriver(MAIL_SECRET).signEvidence({ ...evidence }) : 'none';
    const reply = await mandate.client.workflow.start('reply', {
      workflowId: `reply/${id}`,
      taskQueue: 'mandate',
      args: [{ evidence, signature }],
    });
    await reply.result();
    if (!signed) await handle.cancel();
    return [reply, handle];
  };
}

export const REPLIES: Record<string, Path> = { 'reply-decided': path(true), 'reply-forged': path(false) };
