import type { Client } from '@temporalio/client';
import { Runtime } from '@temporalio/worker';
import { createAccessTokenProvider } from '../notifications/mail-oauth.ts';
import { createMailCodeDeriver } from '../notifications/mail-secret.ts';
import { startWorkflowOnce } from '../lib/start-workflow-once.ts';
import type { IncomingMail } from '../config/mail.ts';
import { replyWorkflowId, TASK_QUEUES } from '../contract/ids.ts';
import type { MailEvidence } from '../contract/reply.ts';
import { watchMailbox } from './mailbox.ts';
import { extractMailEvidence } from './read-message.ts';

/**
 * Reads the mailbox until `signal` aborts. The role `mail` has no database and no credentials except the mailbox's. All
 * it can do is submit signed evidence.
 */
export function readMail(client: Client, incoming: IncomingMail, signal: AbortSignal): Promise<void> {
  const secret = createMailCodeDeriver(incoming.secret);
  const { url, authservId, oauth } = incoming;
  return watchMailbox({
    url,
    accessToken: oauth && createAccessTokenProvider(oauth),
    signal,
    async onMessage({ id: of, source, isWhole, receivedAt }) {
      const read = await extractMailEvidence(source, isWhole);
      const id = secret.createEvidenceId(of);
      const evidence: MailEvidence = { via: 'mail', id, authservId, receivedAt: receivedAt.toISOString(), ...read };
      // The id of the evidence prevents a second workflow if the mail is read again.
      await startWorkflowOnce(client, 'reply', {
        workflowId: replyWorkflowId(id),
        taskQueue: TASK_QUEUES.worker,
        args: [{ evidence, signature: secret.signEvidence(evidence) }],
        staticSummary: 'an answer by mail',
      });
    },
    onTrouble: (error) =>
      Runtime.instance().logger.warn('cannot process the mailbox; retrying. Check the settings with: mandate doctor', {
        error,
      }),
  });
}
