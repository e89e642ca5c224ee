import type { DraftStatus } from '../../../src/contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { Store } from '../../../src/store/open.ts';
import { until } from '../../support/until.ts';

/** What Mandate has recorded of a call. */
export interface Sent {
  readonly verdict: 'allow' | 'ask' | 'deny';
  /** The rule that has given the verdict. */
  readonly rule: string;
  /** Missing unless the verdict is `allow`. */
  readonly outcome?: 'done' | 'unknown' | 'failed';
}

const OUTCOMES: Partial<Record<DraftStatus, Sent['outcome']>> = {
  completed: 'done',
  needs_reconciliation: 'unknown',
  completed_with_error: 'failed',
};

/** Waits for the verdict on the call with these arguments, and for its outcome if it's allowed. */
export async function readSent({ callLog, requests }: Store, { ticket }: JsonObject): Promise<Sent> {
  const { verdict, rule, requestId } = await until('the verdict', async () => {
    const calls = await callLog.list({ from: '', newestFirst: true, limit: 100 });
    return calls.find(({ input }) => input['ticket'] === ticket);
  });
  if (verdict !== 'allow') return { verdict, rule };
  const outcome = await until('the outcome', async () => {
    const status = (await requests.get(requestId ?? ''))?.state.draft?.status;
    return status && OUTCOMES[status];
  });
  return { verdict, rule, outcome };
}
