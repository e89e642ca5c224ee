import { retryWhileUnavailable } from '../src/activities/retry-while-unavailable.ts';
import type { Store } from '../src/store/open.ts';
import { issueAgentKey } from '../test/support/agent-key.ts';

const PATIENCE_MS = 120_000;

/** Outlasts a frozen process that holds the ledger's lock. */
export function issueKeyPatiently(store: Store, agent: string): Promise<string> {
  const untilMs = Date.now() + PATIENCE_MS;
  return retryWhileUnavailable(
    () => Date.now() < untilMs,
    () => issueAgentKey(store, agent),
  );
}
