import { setTimeout as sleep } from 'node:timers/promises';
import { CallError, listWaiting, withdraw, type WaitingCall, type WithdrawResult } from '../../packages/tools/index.ts';
import type { Chat } from './plan.ts';
import type { Access, Withdrawal } from './shop.ts';

interface CustomerOptions {
  /** Whether the customer names the call, or withdraws everything in the chat. */
  readonly namesCall: boolean;
  readonly pickAccess: () => Access;
  readonly ended: AbortSignal;
}

const LOOK_MS = 200;

/** Withdraws a chat's call at the planned moment, and tries again after an outage. Returns undefined if the soak ends. */
export async function withdrawRefund(
  chat: Chat,
  { namesCall, pickAccess, ended }: CustomerOptions,
): Promise<Withdrawal | undefined> {
  const {
    id: session,
    reasons: [reason = ''],
  } = chat;
  let sentAtMs: number | undefined;
  for (; !ended.aborted; await sleep(LOOK_MS)) {
    try {
      const [call] = await listWaiting({ session, ...pickAccess() });
      if (call !== undefined && !isTimeToWithdraw(chat, call)) continue;
      sentAtMs ??= Date.now();
      const named = namesCall && call !== undefined ? { actionId: call.actionId } : {};
      const answer = await withdraw({ session, ...named, ...pickAccess() });
      return { chatId: session, reason, result: toResult(answer), sentAtMs, answeredAtMs: Date.now() };
    } catch (error) {
      if (!(error instanceof CallError) || error.status !== 'unreachable') throw error;
    }
  }
  return undefined;
}

function isTimeToWithdraw({ withdrawsWhen }: Chat, { status }: WaitingCall): boolean {
  if (withdrawsWhen === 'retrying') return status === 'retrying';
  return withdrawsWhen === 'pending' || status !== 'pending';
}

function toResult({ withdrawn, tooLate }: WithdrawResult): Withdrawal['result'] {
  if (tooLate.length > 0) return 'tooLate';
  return withdrawn.length > 0 ? 'withdrawn' : 'ended';
}
