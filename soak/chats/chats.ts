import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CallError } from '../../packages/tools/index.ts';
import { bundleProgram } from '../../test/support/bundle-program.ts';
import { issueKeyPatiently } from '../agent-key.ts';
import type { Environment } from '../environment.ts';
import { createPool, type Pool } from '../pool.ts';
import type { Random } from '../random.ts';
import type { Tally } from '../tally.ts';
import { approveRefunds, CHAT_AGENT, createDirectReader } from './approver.ts';
import { checkChats, listRetriedRefunds, type ChatAnswer, type ChatFacts, type Vote } from './consistency.ts';
import { withdrawRefund } from './customer.ts';
import { planChat, planChats, RETRIED_CHAT, WITHDRAWN_CHAT, type Chat } from './plan.ts';
import { Shop, type Access } from './shop.ts';

interface ChatsOptions {
  readonly random: Random;
  readonly tally: Tally;
  /** Ends the new chats, and the kills. */
  readonly leaving: AbortSignal;
}

const POLLERS = 3;
const LOOK_MS = 500;
// After the disturbances. What has not ended by then is a fault.
const REST_MS = 300_000;
// A server may still be starting when the disturbances end.
const EXTRA_ROUNDS = 3;
// The model tries again after an outage.
const RETRIED: ReadonlySet<string> = new Set(['failed', 'stopped', 'unreachable']);
// These faults may only mean that a call has not ended yet.
const OPEN_BOOKS: ReadonlySet<string> = new Set(['lost', 'undelivered', 'unexplained']);

/** Runs chats whose calls have `later`, and kills their pollers. Returns what was seen once every call is at rest. */
export async function runChats(environment: Environment, { random, tally, leaving }: ChatsOptions): Promise<ChatFacts> {
  const { serverUrls, store, logFile } = environment;
  const folder = path.join(environment.folder, 'shop');
  await mkdir(folder);
  const shop = new Shop(folder, { isPoller: false });
  const agentKey = await issueKeyPatiently(store, CHAT_AGENT);
  const chats: Chat[] = [];
  const answers: ChatAnswer[] = [];
  const votes: Vote[] = [];
  const createdAtMs: Record<string, number | undefined> = {};
  const ended = new AbortController();

  const pickAccess = (retrySeconds = 5): Access => ({ url: random.pick(serverUrls), agentKey, retrySeconds });
  const call = async (chat: Chat, reason: string): Promise<void> => {
    for (let tries = 1; !ended.signal.aborted; tries += 1) {
      const refund = shop.governRefund(chat, pickAccess(Math.min(5 * tries, 60)));
      const status = await refund({ amount: chat.amount, reason }, { callId: randomUUID() }).then(
        () => 'done',
        toStatus,
      );
      if (!RETRIED.has(status)) return void answers.push({ chatId: chat.id, reason, status });
      await sleep(random.int(500, 1_500));
    }
  };
  const talk = async (chat: Chat): Promise<void> => {
    chats.push(chat);
    shop.saveChat(chat, 'first');
    if (chat.isParallel) await Promise.all(chat.reasons.map((reason) => call(chat, reason)));
    else for (const reason of chat.reasons) await call(chat, reason);
    if (chat.withdrawsWhen === undefined) return;
    const withdrawal = await withdrawRefund(chat, { namesCall: random.chance(0.5), pickAccess, ended: ended.signal });
    if (withdrawal !== undefined) shop.addWithdrawal(withdrawal);
  };
  const gather = async (): Promise<ChatFacts> => {
    const seen = {
      chats,
      answers: [...answers],
      news: shop.listNews(),
      withdrawals: shop.listWithdrawals(),
      refunds: shop.listRefunds(),
      refusals: shop.listRefusals(),
      votes: [...votes],
    };
    const failed = seen.news.filter(({ status }) => status === 'failed').map(({ actionId }) => actionId);
    for (const id of [...seen.votes.map(({ requestId }) => requestId), ...failed])
      createdAtMs[id] ??= (await store.requests.get(id))?.state.createdAtMs;
    return { ...seen, createdAtMs, causes: await readCauses(environment, seen) };
  };

  const pollers = createPool({
    program: await bundleProgram(new URL('./poller-program.ts', import.meta.url)),
    commands: Array.from({ length: POLLERS }, () => [folder, ...serverUrls]),
    ready: 'Polling',
    logFile,
    env: () => ({ MANDATE_AGENT_KEY: agentKey }),
  });
  pollers.start();
  const approving = approveRefunds(environment, { shop, answers, votes }, ended.signal);
  const killing = killPollers(pollers, { random: random.fork('kills'), tally, leaving });
  try {
    let facts: ChatFacts;
    // A round begins when the last one has ended, so that a slow machine collects no backlog.
    for (let round = 1; ; round += 1) {
      for (const chat of planChats(random)) {
        // The first round is completed in any case, so that each sort of chat occurs.
        if (leaving.aborted && round > 1) break;
        void talk(chat);
        await sleep(random.int(100, 400));
      }
      facts = await waitForRest(gather, leaving);
      if (leaving.aborted) break;
    }
    for (let round = 1; round <= EXTRA_ROUNDS; round += 1) {
      const spoiled = listSpoiledSorts(facts);
      if (spoiled.length === 0) break;
      for (const sort of spoiled) void talk(planChat(sort, random));
      facts = await waitForRest(gather, leaving);
    }
    return facts;
  } finally {
    ended.abort();
    await Promise.all([pollers.stop(), approving, killing]);
  }
}

/** Returns the facts once each call has ended, or has failed to end long after the disturbances. */
async function waitForRest(gather: () => Promise<ChatFacts>, leaving: AbortSignal): Promise<ChatFacts> {
  for (let disturbedAtMs = Date.now(); ; await sleep(LOOK_MS)) {
    if (!leaving.aborted) disturbedAtMs = Date.now();
    const facts = await gather();
    const isAtRest = checkChats(facts).every(({ book }) => !OPEN_BOOKS.has(book));
    if (isAtRest || Date.now() > disturbedAtMs + REST_MS) return facts;
  }
}

/** Returns the sorts of chat to repeat, because kills have prevented every retry or every withdrawal. */
function listSpoiledSorts(facts: ChatFacts): Partial<Chat>[] {
  if (checkChats(facts).length > 0) return [];
  const isRetried = listRetriedRefunds(facts).length > 0;
  const isWithdrawn = facts.withdrawals.some(({ result }) => result === 'withdrawn');
  return [...(isRetried ? [] : [RETRIED_CHAT]), ...(isWithdrawn ? [] : [WITHDRAWN_CHAT])];
}

async function killPollers(pollers: Pool, { random, tally, leaving }: ChatsOptions): Promise<void> {
  while (!leaving.aborted) {
    pollers.kill(random.int(0, POLLERS - 1), random.int(0, 2_000));
    tally.count('pollers killed');
    await sleep(random.int(2_000, 8_000), undefined, { signal: leaving }).catch(() => undefined);
  }
}

function toStatus(error: unknown): string {
  if (error instanceof CallError) return error.status;
  throw error;
}

/** Reads what `mandate show` says about the approved requests of calls that were not paid. */
async function readCauses(
  environment: Environment,
  { votes, refunds }: Pick<ChatFacts, 'votes' | 'refunds'>,
): Promise<ChatFacts['causes']> {
  const reader = createDirectReader(environment);
  const causes: Record<string, string | undefined> = {};
  for (const { chatId, reason, requestId, verdict } of votes) {
    if (verdict !== 'approve' || refunds.some((each) => each.chatId === chatId && each.reason === reason)) continue;
    const action = await environment.calls.attempt('read an action', () => reader.draft(requestId));
    causes[requestId] = action?.unused === undefined ? action?.error : action.unused.error;
  }
  return causes;
}
