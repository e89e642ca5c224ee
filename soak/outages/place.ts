import { setTimeout as sleep } from 'node:timers/promises';
import type { Store } from '../../src/store/open.ts';
import type { CreditCall } from './call.ts';
import { readFacts } from './facts.ts';

const LOOK_MS = 500;
// Without a worker, the server takes 15 seconds to answer a call that needs approval.
const STORED_WITHIN_MS = 20_000;
const STEP_SECONDS = 2;
// The outage has to outlast the most patient call.
const MAX_DISTURBED_SECONDS = 6;
const MAX_SECONDS = 30;

/**
 * Starts calls until one has met its planned trouble. Other disturbances can spoil a call, and a more patient one then
 * takes its place. Gives up only long after they have ended.
 */
export async function placeCall(
  start: (retrySeconds: number) => CreditCall,
  store: Store,
  leaving: AbortSignal,
): Promise<void> {
  for (let seconds = STEP_SECONDS; seconds <= MAX_SECONDS; seconds += STEP_SECONDS) {
    if (!leaving.aborted) seconds = Math.min(seconds, MAX_DISTURBED_SECONDS);
    const turn = sleep(seconds * 1_000);
    if (await meetsTrouble(start(seconds), store)) return;
    await turn;
  }
}

async function meetsTrouble(call: CreditCall, store: Store): Promise<boolean> {
  while (call.firstAnswer === undefined && call.executions.length === 0) await sleep(LOOK_MS);
  switch (call.sort.meets) {
    case 'outage at start':
      return call.firstAnswer === 'Not done';
    case 'outage at end':
      return call.executions.length > 0;
    case 'lost answers':
      return waitUntilStored(call, store);
  }
}

async function waitUntilStored(call: CreditCall, store: Store): Promise<boolean> {
  for (const until = Date.now() + STORED_WITHIN_MS; Date.now() < until; await sleep(LOOK_MS))
    if (await isStored(call, store)) return true;
  return false;
}

async function isStored(call: CreditCall, store: Store): Promise<boolean> {
  const { sort, recorded, awaitsPoller } = await readFacts(store, call);
  if (!sort.needsApproval) return recorded.includes('running') || recorded.includes('unknown');
  return sort.mode === 'later' ? awaitsPoller : recorded.includes('pending');
}
