// Runs the approved calls of all chats, and delivers their outcomes, until it is killed or the soak has ended.
import { setTimeout as sleep } from 'node:timers/promises';
import { CallError, runApproved } from '../../packages/tools/index.ts';
import { Shop } from './shop.ts';

const LEASE_SECONDS = 3;
const BETWEEN_PASSES_MS = 700;

const [folder = '', ...urls] = process.argv.slice(2);
const shop = new Shop(folder, { isPoller: true });
const soakPid = process.ppid;

process.stdout.write('Polling\n');
while (process.ppid === soakPid) {
  const access = { url: urls[Math.floor(Math.random() * urls.length)], retrySeconds: 5 };
  await runApproved({
    ...access,
    leaseSeconds: LEASE_SECONDS,
    tools(session) {
      const { chat } = shop.readChat(session);
      return chat.isToolMissing ? {} : shop.governRefund(chat, access);
    },
    onOutcome: (outcome) => shop.addNews(outcome),
  }).catch((error: unknown) => {
    if (!(error instanceof CallError)) throw error;
  });
  await sleep(BETWEEN_PASSES_MS);
}
