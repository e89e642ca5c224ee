import { toAnswerDecisionId } from '../../contract/answer.ts';
import type { AnswerEvidence } from '../../contract/answer.ts';
import type { Edits } from '../../contract/approval/terms.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { ReplyRefusal } from '../../contract/reply.ts';
import type { FoundMail, MailDecision } from '../../store/notification/mails.ts';
import type { Store } from '../../store/open.ts';
import { createAllowForSessionEdit } from '../../policy/approval/agent-call-request.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import type { Channel } from '../notification/channel.ts';
import { findAddress, findAddressId } from '../notification/compose-message.ts';

/** A recorded decision, or the reason why the answer was refused. */
export type JudgedAnswer =
  | { readonly message: FoundMail; readonly decision: MailDecision }
  | { readonly message: FoundMail | undefined; readonly why: ReplyRefusal };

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
  if (message === undefined)
    return { message: messages[0], why: messages.length === 0 ? 'bad_token' : 'not_an_approver' };
  const { messageId, requestId, principal, digest } = message;
  const address = await findAddress(principal, channel, store);
  if (address === undefined || findAddressId(channel, address) !== message.address)
    return { message, why: 'not_an_approver' };
  if (verdict === 'approve' && message.hidden !== null) return { message, why: 'not_shown' };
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
    ? { message, why: 'used_token' }
    : { message, decision };
}

async function findAllowForSessionEdit(
  requestId: string,
  { requests }: Pick<Store, 'requests'>,
): Promise<Edits | undefined> {
  const state = (await requests.get(requestId))?.state;
  return state?.question && createAllowForSessionEdit(toInboxItem(state, state.question));
}
