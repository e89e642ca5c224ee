import { setTimeout as sleep } from 'node:timers/promises';
import { runApproved } from 'mandate-tools';
import { runTurn } from './agent.mjs';
import { withChatLock } from './lock.mjs';
import { hasChat, saveMessage } from './store.mjs';
import { toolsOf } from './tools.mjs';

const POLL_SECONDS = Number(process.env.POLL_SECONDS ?? 5);

export async function pollApproved() {
  for (;;) {
    try {
      await runApproved({ tools: toolsOf, onOutcome });
    } catch (error) {
      console.error('Approved calls have to wait for the next pass:', error);
    }
    await sleep(POLL_SECONDS * 1_000);
  }
}

function onOutcome({ id, session: chatId, status, input, message, isWithdrawn }) {
  return withChatLock(chatId, async () => {
    if (!hasChat(chatId)) return;
    const parts = [{ type: 'text', text: `[Update] ${message}` }];
    const outcome = { status: isWithdrawn ? 'withdrawn' : status, input };
    saveMessage(chatId, { id, role: 'user', parts, metadata: { outcome } });
    // The model withdrew the call itself, and has already told the customer.
    if (!isWithdrawn) await runTurn(chatId);
  });
}
