import { Context } from '@temporalio/activity';
import { WorkflowNotFoundError, WorkflowUpdateFailedError } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { MAIL_PROOF_PREFIX } from '../../contract/approval/decision.ts';
import type { Edits } from '../../contract/approval/terms.ts';
import type { DecisionAnswer } from '../../contract/approval/request.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ReplyInput } from '../../contract/reply.ts';
import type { AnswerToSender, JudgedReply, MailEvidence, ReplyOutcome } from '../../contract/reply.ts';
import { parseInput } from '../../failures.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { answerLateDecision, isOpen } from '../../policy/approval/request-status.ts';
import { decisionResultMail, refusedReplyMail } from '../../policy/notification/mail-text.ts';
import { parseMessageIds } from '../../policy/reply/sender.ts';
import type { Store } from '../../store/open.ts';
import { requireCallFromWorkflow } from '../approval/activity-call.ts';
import { createMailCodeDeriver } from '../notification/mail-secret.ts';
import type { MailCodeDeriver } from '../notification/mail-secret.ts';
import type { MailOauth } from '../notification/mail-oauth.ts';
import { createMailer } from '../notification/mailer.ts';
import { judgeMail } from './judge-reply.ts';
import type { Judgement } from './judge-reply.ts';

export interface ReplyActivities {
  /** Judges an answer, and sends its decision to the request. Safe to repeat. */
  judgeReply(input: unknown): Promise<JudgedReply>;
  answerSender(answer: AnswerToSender): Promise<void>;
}

export interface ReplyDeps {
  readonly store: Pick<Store, 'ledger' | 'mails' | 'principals' | 'requests'>;
  /** The secret for codes and signatures. Undefined without mail, like the other settings. */
  readonly secret: string | undefined;
  readonly smtpUrl: string | undefined;
  readonly from: string | undefined;
  readonly oauth: MailOauth | undefined;
}

/** A decision that was read from an answer. */
export interface AnsweredDecision extends Omit<Extract<Judgement, { kind: 'decision' }>, 'run' | 'sender' | 'kind'> {
  readonly edits?: Edits;
}

export function createReplyActivities(deps: ReplyDeps): ReplyActivities {
  const { store, smtpUrl, from, oauth } = deps;
  const secret = deps.secret === undefined ? undefined : createMailCodeDeriver(deps.secret);
  const mailer = smtpUrl === undefined || from === undefined ? undefined : createMailer({ smtpUrl, from, oauth });

  return {
    async judgeReply(input) {
      const { workflowId, call, nowMs } = requireCallFromWorkflow();
      const { evidence, signature } = parseInput(ReplyInput, input, `Reply ${workflowId}`);
      const time = new Date(nowMs).toISOString();
      const judged = requireSecret(secret).isSignedEvidence(evidence, signature)
        ? await judgeMail(evidence, { store, now: time, ours: from })
        : FORGED;
      const answer = judged.kind === 'decision' ? await sendDecisionToWorkflow(judged, store) : undefined;
      // The code stays used after `Frozen`. Otherwise, a copy of the mail could be sent again when decisions are
      // possible again.
      if (judged.kind === 'decision' && answer?.outcome === 'Invalid') await store.mails.makeMailUsableAgain(judged);
      if (answer?.outcome !== 'accepted') {
        const { run, requestId, messageId } = judged;
        const body = { via: evidence.via, requestId, messageId, ...toRefusalDetails(judged, answer) };
        await store.ledger.append([{ entryId: `${call}/refused`, run, agent: null, type: 'mail.refused', time, body }]);
      }
      return {
        outcome: toReplyWorkflowResult(judged, answer),
        ...omitUndefined({ toSender: createAnswerToSender(evidence, judged, answer) }),
      };
    },

    async answerSender({ evidenceId, to, thread, onceFor, ...text }) {
      if (mailer === undefined || from === undefined) return;
      const date = new Date();
      const told = { address: to, answeredTo: evidenceId, time: date.toISOString() };
      if (onceFor !== undefined && !(await store.mails.reserveReply({ ...told, messageId: onceFor }))) return;
      const messageId = requireSecret(secret).createAutoReplyMessageId(
        evidenceId,
        from.slice(from.lastIndexOf('@') + 1),
      );
      await mailer.send({ ...text, to, messageId, date, autoSubmitted: 'auto-replied', thread });
    },
  };
}

const FORGED = {
  kind: 'refused',
  why: 'forged',
  run: 'mail',
  requestId: null,
  messageId: null,
  from: null,
  sender: null,
} as const;

/** Mails cannot be checked without the secret, so the activity is retried until the secret is set. */
function requireSecret(secret: MailCodeDeriver | undefined): MailCodeDeriver {
  if (secret !== undefined) return secret;
  throw new Error(
    'A mail reply waits, because MANDATE_MAIL_SECRET is not set for this worker. Set it to the same value as in the process that receives mails (role mail).',
  );
}

// After this time, the activity is retried.
const ANSWER_WITHIN_MS = 20_000;

/**
 * Sends a decision to the workflow of its request. The decision has the same id in every attempt, so that it counts
 * once. The update has a random id, because others could use a predictable id first and determine the answer.
 */
export async function sendDecisionToWorkflow(
  { requestId, decisionId, principal, verdict, reason, edits }: AnsweredDecision,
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
      `Request ${requestId} is open, but its workflow did not accept the decision. Mandate sends the decision again, and it counts once.`,
    );
  return answerLateDecision(item, principal, verdict);
}

function toRefusalDetails(judged: Judgement, answer: DecisionAnswer | undefined): JsonObject {
  if (judged.kind === 'refused') return { why: judged.why, from: judged.from };
  return { why: answer?.outcome ?? 'Invalid', verdict: judged.verdict, decisionId: judged.decisionId };
}

function toReplyWorkflowResult(judged: Judgement, answer: DecisionAnswer | undefined): ReplyOutcome {
  if (judged.kind === 'refused') return { outcome: 'refused', why: judged.why };
  if (answer === undefined) return { outcome: 'refused', why: 'no_decision' };
  return { outcome: 'decided', requestId: judged.requestId, answer };
}

/** Placeholder if there is no original message. */
const NONE_OF_OURS = '-';

// Headers must not contain arbitrary text from a received message id.
const PLAIN_ID = /^<[\x21-\x7e]{1,400}>$/;

/** Returns the reply to the author of a mail, or undefined if none is sent. */
function createAnswerToSender(
  { id: evidenceId, unread, messageId: named }: MailEvidence,
  judged: Judgement,
  answer: DecisionAnswer | undefined,
): AnswerToSender | undefined {
  const { sender } = judged;
  if (sender === null) return undefined;
  const { address: to, messageId, subject } = sender;
  const thread = [messageId ?? '', ...parseMessageIds(named ?? undefined).slice(0, 1)].filter((id) =>
    PLAIN_ID.test(id),
  );
  const common = { evidenceId, to, thread };
  if (judged.kind === 'decision')
    return answer && { ...common, ...decisionResultMail(subject, judged.verdict, answer) };
  const { why, requestId } = judged;
  if (why === 'forged' || why === 'automatic') return undefined;
  return { ...common, onceFor: messageId ?? NONE_OF_OURS, ...refusedReplyMail(subject, why, requestId, unread) };
}
