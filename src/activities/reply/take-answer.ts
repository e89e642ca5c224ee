import type { Client, WorkflowHandle } from '@temporalio/client';
import { toAnswerDecisionId, type AnswerEvidence } from '../../contract/answer.ts';
import { replyWorkflowId, TASK_QUEUES } from '../../contract/ids.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { truncate } from '../../contract/text.ts';
import type { Store } from '../../store/open.ts';
import type { Answer } from '../../notifications/channel.ts';
import { hashReplyToken, type MailCodeDeriver } from '../../notifications/mail-secret.ts';
import { startWorkflowOnce } from '../../lib/start-workflow-once.ts';

export interface AnswerTaker {
  readonly client: Client;
  readonly store: Pick<Store, 'mails'>;
  readonly answerKey: MailCodeDeriver;
}

const MAX_REASON = 10_000;
// A rejection needs a reason, and not every channel can ask for one.
const NO_REASON = 'no reason given';

/**
 * Starts the workflow `reply` for an answer, which Temporal then keeps. Returns undefined if the code of an anonymous
 * answer is unknown, or if the answer was already recorded.
 */
export async function startReplyWorkflowForAnswer(
  via: string,
  answer: Answer,
  { client, store, answerKey }: AnswerTaker,
): Promise<WorkflowHandle | undefined> {
  const { id: answerId, code, from = null, messageId = null, verdict, forSession, receivedAt } = answer;
  const reason = answer.reason ?? (verdict === 'reject' ? NO_REASON : undefined);
  const codeHash = hashReplyToken(code);
  const id = answerKey.createEvidenceId({ via, id: answerId });
  const messages = await store.mails.findMails([], [codeHash]);
  // Strangers can write to a public topic, so unknown codes are ignored.
  if (from === null && messages.length === 0) return undefined;
  // After a restart, ntfy delivers old answers again.
  if (messages.some(({ usedBy }) => usedBy === toAnswerDecisionId(id))) return undefined;
  const evidence: AnswerEvidence = {
    via,
    id,
    codeHash,
    from,
    messageId,
    verdict,
    ...omitUndefined({ forSession, reason: reason && truncate(reason, MAX_REASON) }),
    receivedAt: receivedAt.toISOString(),
  };
  return startWorkflowOnce(client, 'reply', {
    workflowId: replyWorkflowId(id),
    taskQueue: TASK_QUEUES.worker,
    args: [{ evidence, signature: answerKey.signEvidence(evidence) }],
    staticSummary: `an answer over ${via}`,
  });
}
