import { setTimeout as sleep } from 'node:timers/promises';
import { createReadActivities } from '../../src/activities/read-activities.ts';
import { createMandate } from '../../src/client.ts';
import { createReader, type Reader } from '../../src/client/reader.ts';
import type { InboxItem } from '../../src/contract/approval/request.ts';
import { readDirectly } from '../../src/contract/read-activities.ts';
import type { Environment } from '../environment.ts';
import { isAttemptOver } from '../reconciler.ts';
import type { ChatAnswer, Vote } from './consistency.ts';
import { REFUND } from './plan.ts';
import type { Shop } from './shop.ts';

export const CHAT_AGENT = 'support';

const LOOK_MS = 500;
const WARNING = /reworded repeat/;

/** Reads as `mandate show` does. Answers that pass through Temporal have no facts. */
export function createDirectReader({ store }: Environment): Reader {
  return createReader(readDirectly(createReadActivities({ store })));
}

/** Decides about the calls of chats, and settles their unknown outcomes. Adds what she has seen and said to `votes`. */
export async function approveRefunds(
  environment: Environment,
  { shop, answers, votes }: { readonly shop: Shop; readonly answers: readonly ChatAnswer[]; readonly votes: Vote[] },
  leaving: AbortSignal,
): Promise<void> {
  const { client, calls, store } = environment;
  const [mandate, reader] = [createMandate(client), createDirectReader(environment)];

  const decide = async (requestId: string): Promise<void> => {
    const request = await calls.attempt('read a request', () => reader.request(requestId));
    if (request?.status !== 'pending') return;
    const { chatId, reason } = identifyCall(request);
    const { chat, account } = shop.readChat(chatId);
    if (chat.isDecidedLater && !answers.some((each) => each.chatId === chatId)) return;
    if (chat.withdrawsWhen === 'pending' && !shop.hasWithdrawn(chat)) return;
    if (chat.changesAccount && account === 'first') shop.saveChat(chat, 'second');
    const seen = {
      account: request.facts?.context['account'],
      isWarned: WARNING.test(JSON.stringify(request.context)),
    };
    const verdict = seen.isWarned && reason !== chat.reasons[0] ? chat.repeatVerdict : chat.verdict;

    // Noted first, because a poller can act on a vote before its answer arrives here.
    const vote: Vote = { chatId, reason, requestId, verdict, ...seen, sentAtMs: Date.now() };
    votes.push(vote);
    const answer = await calls.attempt('decide about a call', () =>
      mandate.decide(requestId, { by: 'ana', verdict, reason: 'as planned' }),
    );
    // Without an answer, and also after `Recorded`, the vote may count.
    if (answer === undefined || answer.outcome === 'Recorded') return;
    if (answer.outcome === 'accepted') votes[votes.indexOf(vote)] = { ...vote, acceptedAtMs: Date.now() };
    else votes.splice(votes.indexOf(vote), 1);
  };

  const settle = async (id: string): Promise<void> => {
    const [stored, claim] = [await store.requests.get(id), await store.claims.get(id)];
    const request = stored?.state.draft?.request;
    if (request === undefined || claim === undefined) return;
    const isOver = isAttemptOver(claim);
    const { chatId, reason } = identifyCall({ action: request.action, runId: request.run });
    const isPaid = shop.listRefunds().some((each) => each.chatId === chatId && each.reason === reason);
    if (!isPaid && !isOver) return;
    const outcome = isPaid ? 'happened' : 'did_not_happen';
    await calls.attempt('reconcile', () => mandate.reconcile(id, { by: 'olga', outcome }));
  };

  while (!leaving.aborted) {
    const open = await calls.attempt('read the inbox', () =>
      store.requests.listInbox({ agent: CHAT_AGENT, limit: 100 }),
    );
    await Promise.all((open ?? []).map(({ requestId }) => decide(requestId)));
    const unknown = (await calls.attempt('list the unknown', () => reader.unknowns())) ?? [];
    await Promise.all(unknown.filter(({ tool }) => tool === REFUND).map(({ draftId }) => settle(draftId)));
    await sleep(LOOK_MS);
  }
}

/** The run of a call ends with its session. */
function identifyCall({ action, runId = '' }: Pick<InboxItem, 'action' | 'runId'>): { chatId: string; reason: string } {
  return { chatId: runId.slice(runId.lastIndexOf('/') + 1), reason: action.payload['reason'] as string };
}
