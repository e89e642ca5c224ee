import { expect, it } from 'vitest';
import { checkChats, type ChatFacts, type Vote } from '../../soak/chats/consistency.ts';
import type { News, Refund, Withdrawal } from '../../soak/chats/shop.ts';
import { ALLOWED_AMOUNT, DENIED_ABOVE } from '../../soak/jobs.ts';

const FIRST = { chatId: 'c1', reason: 'wet box' };
const SECOND = { chatId: 'c1', reason: 'damaged items' };
const CHAT = { id: 'c1', amount: ALLOWED_AMOUNT + 1, reasons: [FIRST.reason], isToolMissing: false };

function aVote(atMs: number, more: Partial<Vote> = {}): Vote {
  const seen = { account: 'first', isWarned: false };
  return { ...FIRST, requestId: `r${atMs}`, verdict: 'approve', ...seen, sentAtMs: atMs, acceptedAtMs: atMs, ...more };
}

function aRefund(atMs: number, more: Partial<Refund> = {}): Refund {
  return { ...FIRST, account: 'first', lookedUpAtMs: atMs, paidAtMs: atMs + 1, ...more };
}

function told(...statuses: News['status'][]): News[] {
  return statuses.map((status) => ({ ...FIRST, actionId: 'r10', status }));
}

const PAID: ChatFacts = {
  chats: [CHAT],
  answers: [{ ...FIRST, status: 'waiting' }],
  votes: [aVote(10)],
  refunds: [aRefund(20)],
  refusals: [],
  withdrawals: [],
  news: told('done'),
  causes: {},
  createdAtMs: { r5: 5, r10: 10, r15: 15 },
};

const UNPAID = { refunds: [], news: [] };

function withdrawnAt(atMs: number, result: Withdrawal['result']): Partial<ChatFacts> {
  return {
    chats: [{ ...CHAT, withdrawsWhen: 'approved' }],
    withdrawals: [{ ...FIRST, result, sentAtMs: atMs, answeredAtMs: atMs + 1 }],
  };
}

/** Both wordings are paid, at 20 and at 40. */
function reworded(...votes: Vote[]): Partial<ChatFacts> {
  return {
    chats: [{ ...CHAT, reasons: [FIRST.reason, SECOND.reason] }],
    answers: [FIRST, SECOND].map((call) => ({ ...call, status: 'waiting' })),
    votes: [aVote(10), ...votes],
    refunds: [aRefund(20), aRefund(40, SECOND)],
    news: [FIRST, SECOND].map((call) => ({ ...call, actionId: call.reason, status: 'done' })),
  };
}

it.each<[string, Partial<ChatFacts>, string[]]>([
  ['an approved refund', {}, []],
  ['an outcome that is delivered twice', { news: told('unknown', 'done', 'done') }, []],
  ['a refund that is paid twice', { refunds: [aRefund(20), aRefund(30)] }, ['double']],
  ['a rewording with a later approval', reworded(aVote(30, { ...SECOND, isWarned: true })), []],
  ['a rewording without a warning', reworded(aVote(30, SECOND)), ['double']],
  ['a rewording that was approved too early', reworded(aVote(15, { ...SECOND, isWarned: true })), ['double']],
  ['a refund before its approval', { votes: [aVote(30)] }, ['unpermitted']],
  ['a refund after its rejection', { votes: [aVote(5, { verdict: 'reject' }), aVote(10)] }, ['unpermitted']],
  ['a denied refund', { chats: [{ ...CHAT, amount: DENIED_ABOVE + 1 }] }, ['unpermitted']],
  ['a changed fact', { refunds: [aRefund(20, { account: 'second' })] }, ['unseen']],
  [
    'a changed fact that was approved again',
    { votes: [aVote(10), aVote(15, { account: 'second' })], refunds: [aRefund(20, { account: 'second' })] },
    [],
  ],
  ['a call without an answer', { answers: [] }, ['lost']],
  ['an end that is not delivered', { news: [] }, ['undelivered']],
  ['a settlement that is not delivered', { news: told('unknown') }, ['undelivered']],
  [
    'a second call after a failure, whose end is not delivered',
    { votes: [aVote(10), aVote(15)], news: told('failed') },
    ['undelivered'],
  ],
  [
    'a second call after the failure of an action without a vote',
    { news: [{ ...FIRST, actionId: 'r5', status: 'failed' }, ...told('done')] },
    [],
  ],
  [
    'a failure of an action that has inherited the last approval, and a payment',
    { news: [{ ...FIRST, actionId: 'r15', status: 'failed' }, ...told('done')] },
    ['disagrees'],
  ],
  ['two different ends', { news: told('done', 'failed') }, ['disagrees']],
  ['a paid refund that has failed', { news: told('failed') }, ['disagrees']],
  ['a failure with a cause', { refunds: [], news: told('failed'), causes: { r10: 'It did not happen.' } }, []],
  ['a failure without a cause', { refunds: [], news: told('failed') }, ['unexplained']],
  ['a missing tool', { ...UNPAID, chats: [{ ...CHAT, isToolMissing: true }], causes: { r10: 'No tool.' } }, []],
  ['a missing tool that is not shown', { ...UNPAID, chats: [{ ...CHAT, isToolMissing: true }] }, ['unexplained']],
  ['a call that stays due although it could run', { ...UNPAID, causes: { r10: 'Stopped.' } }, ['undelivered']],
  [
    'a withdrawn call',
    { ...withdrawnAt(12, 'withdrawn'), refunds: [], news: told('failed'), causes: { r10: 'Withdrawn.' } },
    [],
  ],
  [
    'a withdrawn call whose end is not delivered',
    { ...withdrawnAt(12, 'withdrawn'), ...UNPAID, causes: { r10: 'Withdrawn.' } },
    ['undelivered'],
  ],
  ['a refund after its withdrawal', withdrawnAt(12, 'withdrawn'), ['withdrawn']],
  ['a paid refund that is reported as withdrawn', withdrawnAt(30, 'withdrawn'), ['withdrawn']],
  ['a withdrawal that is too late', withdrawnAt(20, 'tooLate'), []],
  ['a further attempt after a withdrawal that was too late', withdrawnAt(12, 'tooLate'), ['withdrawn']],
  ['a refund that its withdrawal has overlooked', withdrawnAt(12, 'ended'), ['withdrawn']],
  ['a new request after a withdrawal', { ...withdrawnAt(12, 'withdrawn'), votes: [aVote(10), aVote(15)] }, []],
  ['a withdrawal without an answer', { ...withdrawnAt(30, 'tooLate'), withdrawals: [] }, ['lost']],
])('judges %s', (_, facts, books) => {
  expect(checkChats({ ...PAID, ...facts }).map(({ book }) => book)).toEqual(books);
});
