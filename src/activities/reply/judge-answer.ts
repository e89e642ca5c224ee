import { toAnswerDecisionId, type AnswerEvidence } from '../../contract/answer.ts';
import type { Edits } from '../../contract/approval/terms.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { ReplyRefusal } from '../../contract/reply.ts';
import type { MailDecision } from '../../store/notification/mails.ts';
import type { Store } from '../../store/open.ts';
import { createAllowForSessionEdit } from '../../policy/approval/agent-call-request.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import type { Channel } from '../../notifications/channel.ts';
import { findAddress, findAddressId } from '../../notifications/compose-message.ts';
import type { ReplyJudgement } from './reply-source.ts';
import { wasShownWhole } from './shown-whole.ts';

/** `principal` is the person to whom the message was sent. */
export type JudgedAnswer = ReplyJudgement & { readonly principal?: string };

/** Finds the message by the answer's code, checks who answered, and records the decision. Each code counts once. */
export async function recordAnswer(
  { id, via, codeHash, from, verdict, forSession, reason, receivedAt }: AnswerEvidence,
  channel: Channel,
  {
    store,
    now,
  }: { readonly store: Pick<Store, 'addresses' | 'mails' | 'principals' | 'requests'>; readonly now: string },
): Promise<JudgedAnswer> {
  const messages = (await store.mails.findMails([], [codeHash])).filter((each) => each.channel === via);
  const message = from === null ? messages[0] : messages.find(({ address }) => address === from);
  const refuse = (why: ReplyRefusal): JudgedAnswer => {
    const { run = via, requestId = null, messageId = null, principal } = message ?? messages[0] ?? {};
    return { kind: 'refused', why, run, requestId, messageId, from, ...omitUndefined({ principal }) };
  };
  if (message === undefined) return refuse(messages.length === 0 ? 'bad_token' : 'not_an_approver');
  const { messageId, requestId, principal, digest } = message;
  const address = await findAddress(principal, channel, store);
  if (address === undefined || findAddressId(channel, address) !== message.address) return refuse('not_an_approver');
  if (verdict === 'approve' && !(await wasShownWhole(message, store))) return refuse('not_shown');
  const edits = forSession === true ? await findAllowForSessionEdit(requestId, store) : undefined;
  const decision: MailDecision = {
    decisionId: toAnswerDecisionId(id),
    messageId,
    requestId,
    principal,
    verdict,
    digest,
    ...omitUndefined({ reason, edits }),
    receivedAt,
  };
  return (await store.mails.saveDecision(decision, now)) === 'used'
    ? refuse('used_token')
    : { kind: 'decision', run: message.run, ...decision };
}

async function findAllowForSessionEdit(
  requestId: string,
  { requests }: Pick<Store, 'requests'>,
): Promise<Edits | undefined> {
  const state = (await requests.get(requestId))?.state;
  return state?.question && createAllowForSessionEdit(toInboxItem(state, state.question));
}
