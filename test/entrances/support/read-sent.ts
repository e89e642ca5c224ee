import type { DraftStatus } from '../../../src/contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { LoggedCall } from '../../../src/policy/call/logged-call.ts';
import type { Store } from '../../../src/store/open.ts';
import { until } from '../../support/until.ts';

/** What Mandate has recorded of a call. */
export interface Sent {
  readonly verdict: 'allow' | 'ask' | 'deny';
  /** The rule that has given the verdict. */
  readonly rule: string;
  /** Missing unless the verdict is `allow`, and for a call that the relay has passed on as a read. */
  readonly outcome?: 'done' | 'unknown' | 'failed';
}

const OUTCOMES: Partial<Record<DraftStatus, Sent['outcome']>> = {
  completed: 'done',
  needs_reconciliation: 'unknown',
  completed_with_error: 'failed',
};

export async function findLogged({ callLog }: Store, { ticket }: JsonObject): Promise<LoggedCall | undefined> {
  const calls = await callLog.list({ from: '', newestFirst: true, limit: 100 });
  return calls.find(({ input }) => input['ticket'] === ticket);
}

/** Waits for the verdict on the call with these arguments, and for its outcome if it's allowed. */
export async function readSent(store: Store, input: JsonObject): Promise<Sent> {
  const { requests } = store;
  const { verdict, rule, requestId } = await until('the verdict', () => findLogged(store, input));
  if (verdict !== 'allow') return { verdict, rule };
  const outcome = await until('the outcome', async () => {
    const status = (await requests.get(requestId ?? ''))?.state.draft?.status;
    return status && OUTCOMES[status];
  });
  return { verdict, rule, outcome };
}
