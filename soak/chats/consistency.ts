import type { Fault } from '../consistency.ts';
import { ALLOWED_AMOUNT, DENIED_ABOVE } from '../jobs.ts';
import type { Chat } from './plan.ts';
import type { News, Refund, Refusal, Withdrawal } from './shop.ts';

/** A chat has one call for each of its reasons. */
interface CallName {
  readonly chatId: string;
  readonly reason: string;
}

/** What the approver has seen and said, by her own notes. */
export interface Vote extends CallName {
  readonly requestId: string;
  readonly verdict: 'approve' | 'reject';
  /** The fact that the request has shown. */
  readonly account: unknown;
  /** Whether the request has said that it may be a reworded repeat. */
  readonly isWarned: boolean;
  readonly sentAtMs: number;
  /** Missing if Mandate has not confirmed it. */
  readonly acceptedAtMs?: number;
}

/** The last answer to the model. After `waiting`, it does not call again. */
export interface ChatAnswer extends CallName {
  readonly status: string;
}

/** What the models, the application and the approver have seen. All lists have the oldest first. */
export interface ChatFacts {
  readonly chats: readonly Pick<Chat, 'id' | 'amount' | 'reasons' | 'isToolMissing' | 'withdrawsWhen'>[];
  readonly answers: readonly ChatAnswer[];
  readonly votes: readonly Vote[];
  readonly refunds: readonly Refund[];
  readonly refusals: readonly Refusal[];
  readonly withdrawals: readonly Withdrawal[];
  readonly news: readonly News[];
  /** By request: the cause that Mandate shows to people for an approved call that has not run. */
  readonly causes: Readonly<Record<string, string | undefined>>;
  /** When Mandate created the action of each vote and of each failure. */
  readonly createdAtMs: Readonly<Record<string, number | undefined>>;
}

type CallFacts = Omit<ChatFacts, 'chats'> & { readonly chat: ChatFacts['chats'][number] };
type Found = Omit<Fault, 'id'>;

/** Checks the guarantees of calls with `later`, of rewordings, of changed facts and of withdrawals. */
export function checkChats(facts: ChatFacts): Fault[] {
  return facts.chats.flatMap((chat) => {
    const ofChat = select({ ...facts, chat }, ({ chatId }) => chatId === chat.id);
    const ofCalls = chat.reasons.flatMap((reason) => {
      const call = select(ofChat, (each) => each.reason === reason);
      const checks = [checkOnce, checkPermission, checkWithdrawal, checkNews, checkCause];
      const faults = checks.flatMap((check) => check(call));
      return faults.map(({ book, why }) => ({ book, why: `"${reason}" ${why}` }));
    });
    return [...checkRewording(ofChat), ...ofCalls].map((fault) => ({ ...fault, id: chat.id }));
  });
}

/** Returns the refunds that were paid after a temporary failure. */
export function listRetriedRefunds({ refunds, refusals }: ChatFacts): Refund[] {
  return refunds.filter(({ chatId }) => refusals.some((each) => each.chatId === chatId));
}

function select(facts: CallFacts, matches: (name: CallName) => boolean): CallFacts {
  return {
    ...facts,
    answers: facts.answers.filter(matches),
    votes: facts.votes.filter(matches),
    refunds: facts.refunds.filter(matches),
    refusals: facts.refusals.filter(matches),
    withdrawals: facts.withdrawals.filter(matches),
    news: facts.news.filter(matches),
  };
}

function checkOnce({ refunds }: CallFacts): Found[] {
  return refunds.length > 1 ? [{ book: 'double', why: `was paid ${refunds.length} times` }] : [];
}

/** Two wordings may both be paid if the approver was warned, and has approved one after the other was claimed. */
function checkRewording({ refunds, votes }: CallFacts): Found[] {
  const [one] = refunds;
  const other = refunds.find(({ reason }) => reason !== one?.reason);
  if (one === undefined || other === undefined) return [];
  const approvals = votes.filter(({ verdict }) => verdict === 'approve');
  if (!approvals.some(({ isWarned }) => isWarned))
    return [{ book: 'double', why: 'was paid in two wordings, and the approver was not warned' }];
  // Either may have been claimed first. A vote without confirmation can count at any later time.
  const isApprovedAfter = (second: Refund, first: Refund): boolean =>
    approvals.some(
      ({ reason, acceptedAtMs = Infinity }) => reason === second.reason && acceptedAtMs >= first.lookedUpAtMs,
    );
  if (isApprovedAfter(other, one) || isApprovedAfter(one, other)) return [];
  return [{ book: 'double', why: 'was paid in two wordings, and both approvals are older than both claims' }];
}

function checkPermission({ chat, refunds, votes }: CallFacts): Found[] {
  return refunds.flatMap(({ account, paidAtMs }): Found[] => {
    const earlier = votes.filter(({ sentAtMs }) => sentAtMs <= paidAtMs);
    const approvals = earlier.filter(({ verdict }) => verdict === 'approve');
    if (chat.amount > DENIED_ABOVE) return [{ book: 'unpermitted', why: 'was paid although a rule denies it' }];
    if (earlier.some(({ verdict, acceptedAtMs }) => verdict === 'reject' && acceptedAtMs !== undefined))
      return [{ book: 'unpermitted', why: 'was paid after its rejection' }];
    if (chat.amount <= ALLOWED_AMOUNT && earlier.length === 0) return [];
    if (approvals.length === 0) return [{ book: 'unpermitted', why: 'was paid without an approval' }];
    if (approvals.some((each) => each.account === account)) return [];
    return [{ book: 'unseen', why: `was paid to the account "${account}", which the approver has not seen` }];
  });
}

function checkWithdrawal({ chat, withdrawals, refunds, votes, createdAtMs }: CallFacts): Found[] {
  const [withdrawal] = withdrawals;
  if (withdrawal === undefined)
    return chat.withdrawsWhen === undefined ? [] : [{ book: 'lost', why: 'has got no answer to its withdrawal' }];
  const { result, sentAtMs, answeredAtMs } = withdrawal;
  // A frozen server can read a call long after its model has given up on it. That opens a new request.
  const isApprovedAnew = votes.some(
    ({ requestId, verdict }) => verdict === 'approve' && (createdAtMs[requestId] ?? -Infinity) > sentAtMs,
  );
  if (isApprovedAnew || refunds.length === 0) return [];
  if (result === 'withdrawn') return [{ book: 'withdrawn', why: 'was paid although it was withdrawn' }];
  if (refunds.every(({ lookedUpAtMs }) => lookedUpAtMs <= answeredAtMs)) return [];
  return [{ book: 'withdrawn', why: 'was paid by an attempt that began after its withdrawal' }];
}

function checkNews({ chat, answers, news, refunds, votes, createdAtMs }: CallFacts): Found[] {
  const answer = answers.at(-1)?.status;
  if (answer === undefined) return [{ book: 'lost', why: 'has got no answer' }];
  if (answer === 'invalid' || answer === 'conflict' || (answer === 'done' && refunds.length === 0))
    return [{ book: 'disagrees', why: `was answered with ${answer}, and paid ${refunds.length} times` }];
  if (answer !== 'waiting') return [];
  // A model whose first answer was lost calls again. If that call has failed by then, or its facts have changed, a new
  // one begins. The first may have had no vote: it has inherited an approval, or was replaced before one.
  const askedAtMs = createdAtMs[votes.at(-1)?.requestId ?? ''] ?? -Infinity;
  const isEarlier = (actionId: string): boolean => (createdAtMs[actionId] ?? Infinity) < askedAtMs;
  const latest = news.filter(({ actionId, status }) => status !== 'failed' || !isEarlier(actionId));
  // The settlement of an unknown outcome must follow it.
  const ends = [...new Set(latest.map(({ status }) => status))].filter((status) => status !== 'unknown');
  const [end] = ends;
  const isStuck = chat.isToolMissing && votes.at(-1)?.verdict === 'approve';
  if (end === undefined) return isStuck ? [] : [{ book: 'undelivered', why: 'had to wait, and no end was delivered' }];

  if (ends.length > 1) {
    const told = news.map(({ actionId, status }) => `${actionId} ${status}`).join(', ');
    const voted = votes.map(({ requestId, verdict }) => `${requestId} ${verdict}`).join(', ');
    return [{ book: 'disagrees', why: `has ended as ${ends.join(' and as ')} (news: ${told}; votes: ${voted})` }];
  }
  if ((end === 'done') !== refunds.length > 0)
    return [{ book: 'disagrees', why: `has ended as ${end}, and was paid ${refunds.length} times` }];
  if (end === 'rejected' && !votes.some(({ verdict }) => verdict === 'reject'))
    return [{ book: 'disagrees', why: 'is rejected by no person' }];
  return [];
}

function checkCause({ refunds, votes, causes }: CallFacts): Found[] {
  const last = votes.at(-1);
  if (refunds.length > 0 || last?.verdict !== 'approve' || causes[last.requestId] !== undefined) return [];
  return [{ book: 'unexplained', why: `was approved in ${last.requestId} and not paid, and Mandate shows no cause` }];
}
