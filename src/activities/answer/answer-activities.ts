import { AnswerInput } from '../../contract/answer.ts';
import type { AnswerEvidence, ChannelReply } from '../../contract/answer.ts';
import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { AnswerToSender, JudgedReply, ReplyOutcome } from '../../contract/reply.ts';
import { parseInput } from '../../failures.ts';
import { decisionReplyText } from '../../policy/notification/answer-text.ts';
import type { Store } from '../../store/open.ts';
import { requireCallFromWorkflow } from '../approval/activity-call.ts';
import { usesLinkedAddresses } from '../notification/channel.ts';
import type { Channel } from '../notification/channel.ts';
import type { Channels } from '../notification/channels.ts';
import { createReplyActivities, sendDecisionToWorkflow } from '../reply/reply-activities.ts';
import type { ReplyActivities, ReplyDeps } from '../reply/reply-activities.ts';
import { recordAnswer } from './judge-answer.ts';
import type { JudgedAnswer } from './judge-answer.ts';

export interface AnswerDeps {
  readonly store: ReplyDeps['store'] & Pick<Store, 'addresses'>;
  readonly channels: Channels;
  readonly mail: Omit<ReplyDeps, 'store'>;
}

const SENT_WITHIN_MS = 30_000;

/**
 * Creates the activities that judge approvers' answers. E-mails are judged by {@link createReplyActivities}, other
 * answers by their code and the sender's account.
 */
export function createAnswerActivities({ store, channels, mail }: AnswerDeps): ReplyActivities {
  const ofMail = createReplyActivities({ store, ...mail });
  return {
    async judgeReply(input) {
      const isOtherChannel = AnswerInput.safeParse(input).success;
      if (!isOtherChannel) return ofMail.judgeReply(input);
      const { workflowId, call, nowMs } = requireCallFromWorkflow();
      const { evidence, signature } = parseInput(AnswerInput, input, `Answer ${workflowId}`);
      const channel = requireChannel(evidence.via, channels);
      const time = new Date(nowMs).toISOString();
      const isGenuine = channels.answerKey?.isSigned(evidence, signature) === true;
      const judged: JudgedAnswer = isGenuine
        ? await recordAnswer(evidence, channel, { store, now: time })
        : { message: undefined, why: 'forged' };
      const answer = 'decision' in judged ? await sendDecisionToWorkflow(judged.decision, store) : undefined;
      if ('decision' in judged && answer?.outcome === 'Invalid') await store.mails.makeMailUsableAgain(judged.decision);
      if (answer?.outcome !== 'accepted') {
        const fact = { entryId: `${call}/refused`, agent: null, type: 'mail.refused', time } as const;
        const run = judged.message?.run ?? evidence.via;
        await store.ledger.append([{ ...fact, run, body: createRefusalDetails(evidence, judged, answer) }]);
      }
      const toSender = await createReplyToSender(evidence, judged, answer, channel);
      return { outcome: toReplyWorkflowResult(judged, answer), ...omitUndefined({ toSender }) } satisfies JudgedReply;
    },

    async answerSender(answer) {
      if (!isChannelReply(answer)) return ofMail.answerSender(answer);
      const { via, to, text, thread } = answer;
      await requireChannel(via, channels).reply?.(to, text, thread[0], AbortSignal.timeout(SENT_WITHIN_MS));
    },
  };

  async function createReplyToSender(
    { id: evidenceId, via, from, messageId, verdict }: AnswerEvidence,
    judged: JudgedAnswer,
    answer: DecisionAnswer | undefined,
    channel: Channel,
  ): Promise<ChannelReply | undefined> {
    const text = decisionReplyText(verdict, answer ?? ('why' in judged ? judged.why : 'forged'));
    const person = judged.message?.principal ?? '';
    const to = usesLinkedAddresses(channel)
      ? (await store.addresses.getActive(via, person))?.address
      : (from ?? undefined);
    if (text === undefined || to === undefined) return undefined;
    return { via, evidenceId, to, subject: '', text, thread: messageId === null ? [] : [messageId] };
  }
}

/** Throws if the channel has no settings, so that Temporal retries and no answer is lost. */
function requireChannel(name: string, { byName }: Channels): Channel {
  const channel = byName.get(name);
  if (channel !== undefined) return channel;
  throw new Error(
    `An approver answered through ${name}, but this worker has no settings for ${name}. Give this worker the same settings as the process that received the answer; Mandate then processes the answer.`,
  );
}

function isChannelReply(answer: AnswerToSender): answer is ChannelReply {
  return 'via' in answer;
}

function createRefusalDetails(
  { via, from, verdict }: AnswerEvidence,
  judged: JudgedAnswer,
  answer: DecisionAnswer | undefined,
): JsonObject {
  const { requestId = null, messageId = null } = judged.message ?? {};
  const common = { via, requestId, messageId };
  if ('why' in judged) return { ...common, why: judged.why, from };
  return { ...common, why: answer?.outcome ?? 'Invalid', verdict, decisionId: judged.decision.decisionId };
}

function toReplyWorkflowResult(judged: JudgedAnswer, answer: DecisionAnswer | undefined): ReplyOutcome {
  if ('why' in judged) return { outcome: 'refused', why: judged.why };
  if (answer === undefined) return { outcome: 'refused', why: 'no_decision' };
  return { outcome: 'decided', requestId: judged.decision.requestId, answer };
}
