import { Context } from '@temporalio/activity';
import { WorkflowNotFoundError, WorkflowUpdateFailedError } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { AnswerInput } from '../../contract/answer.ts';
import { MAIL_PROOF_PREFIX } from '../../contract/approval/decision.ts';
import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AnswerToSender, JudgedReply, ReplyOutcome } from '../../contract/reply.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { answerLateDecision, isOpen } from '../../policy/approval/request-state.ts';
import type { MailDecision } from '../../store/notification/mails.ts';
import type { Store } from '../../store/open.ts';
import { requireCallFromWorkflow } from '../approval/activity-call.ts';
import type { Channels } from '../../notifications/channels.ts';
import { createButtonReplies } from './button-replies.ts';
import { createMailReplies, type MailReplySettings } from './mail-replies.ts';

export interface ReplyActivities {
  /** Judges an answer, and sends its decision to the request. Safe to repeat. */
  judgeReply(input: unknown): Promise<JudgedReply>;
  answerSender(answer: AnswerToSender): Promise<void>;
}

interface ReplyDeps {
  readonly store: Store;
  readonly channels: Channels;
  readonly mail: MailReplySettings;
}

export function createReplyActivities({ store, channels, mail }: ReplyDeps): ReplyActivities {
  const byMail = createMailReplies(mail, store, channels.page);
  const byButton = createButtonReplies(channels, store);

  return {
    async judgeReply(input) {
      const { call, nowMs } = requireCallFromWorkflow();
      const time = new Date(nowMs).toISOString();
      const source = AnswerInput.safeParse(input).success ? byButton : byMail;
      const { via, judged, replyTo } = await source.judge(input, time);
      const recordRefusal = async (details: JsonObject): Promise<void> => {
        const { run, requestId, messageId } = judged;
        const body = { via, requestId, messageId, ...details };
        await store.ledger.append([{ entryId: `${call}/refused`, run, agent: null, type: 'mail.refused', time, body }]);
      };
      const finish = async (outcome: ReplyOutcome, answer?: DecisionAnswer): Promise<JudgedReply> => ({
        outcome,
        ...omitUndefined({ toSender: await replyTo(answer) }),
      });

      if (judged.kind === 'refused') {
        await recordRefusal({ why: judged.why, from: judged.from });
        return finish({ outcome: 'refused', why: judged.why });
      }
      const { requestId, verdict, decisionId } = judged;
      const answer = await sendDecision(judged, store);
      // The code stays used after `Frozen`. Otherwise, a copy of the answer could be sent again when decisions are
      // possible again.
      if (answer.outcome === 'Invalid') await store.mails.makeMailUsableAgain(judged);
      if (answer.outcome !== 'accepted') await recordRefusal({ why: answer.outcome, verdict, decisionId });
      return finish({ outcome: 'decided', requestId, answer }, answer);
    },

    answerSender: (reply) => ('via' in reply ? byButton : byMail).send(reply),
  };
}

// After this time, the activity is retried.
const ANSWER_WITHIN_MS = 20_000;

/**
 * Sends a decision to the workflow of its request. The decision has the same id in every attempt, so that it counts
 * once. The update has a random id, because others could use a predictable id first and determine the answer.
 */
async function sendDecision(
  { requestId, decisionId, principal, verdict, reason, edits }: MailDecision,
  { requests }: Pick<Store, 'requests'>,
): Promise<DecisionAnswer> {
  const stored = await requests.get(requestId);
  if (stored?.state.question === undefined) {
    const message = `Request ${requestId} is not in the database any more. List open requests with: mandate inbox`;
    return { outcome: 'AlreadyDecided', status: 'cancelled', message };
  }
  const { client } = Context.current();
  const request = client.workflow.getHandle(stored.state.workflowId);
  const decision = {
    verdict,
    ...omitUndefined({ reason, edits }),
    decisionId,
    proof: `${MAIL_PROOF_PREFIX}${decisionId}`,
  };
  try {
    return await client.withDeadline(Date.now() + ANSWER_WITHIN_MS, () =>
      request.executeUpdate<DecisionAnswer, [unknown]>('decide', { args: [decision] }),
    );
  } catch (error) {
    if (!(error instanceof WorkflowNotFoundError) && !(error instanceof WorkflowUpdateFailedError)) throw error;
    const { cause } = error;
    if (cause instanceof ApplicationFailure && cause.type === 'Invalid') {
      return { outcome: 'Invalid', status: 'pending', message: cause.message };
    }
  }
  // The request has ended, possibly by this decision. Its votes show that.
  const { state } = (await requests.get(requestId)) ?? stored;
  const item = toInboxItem(state, state.question ?? stored.state.question);
  if (isOpen(item))
    throw new Error(
      `Request ${requestId} is open, but its workflow did not accept the decision. Mandate will retry, and the decision won't be recorded twice.`,
    );
  return answerLateDecision(item, principal, verdict);
}
