import { readRunContext, type RunContext } from '../../activities/approval/run-context.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { Store } from '../../store/open.ts';
import { groupSimilar } from './similar-requests.ts';
import { findRunStore } from '../../activities/approval/context-store.ts';

/** Returns the run of each row that may be decided without opening it, by request ID. Similar rows share one. */
export async function loadBatchContexts(rows: readonly InboxRow[], store: Store): Promise<Map<string, RunContext>> {
  const jobs = new Map<string, RunContext>();
  for (const similar of groupSimilar(rows)) {
    const [first] = similar;
    if (similar.length < 2 || first?.stage === undefined) continue;
    const stored = await store.requests.get(first.requestId);
    const job = stored && (await readRunContext(stored.state, await findRunStore(stored.state, store)));
    if (job !== undefined) for (const { requestId } of similar) jobs.set(requestId, job);
  }
  return jobs;
}
