import type { OutcomeDeps } from './call-deps.ts';
import { startWorkflow } from './call-workflow.ts';
import { markOverdue } from './report.ts';

// A caller normally claims an allowed call, or starts the workflow, within this time.
const LEFT_AFTER_MS = 5_000;
const PAGE = 200;

/** Marks calls without a timely report as unknown, and gives each call that has to wait a workflow. */
export async function attendCalls(deps: OutcomeDeps): Promise<void> {
  const nowMs = Date.now();
  const [now, before] = [new Date(nowMs).toISOString(), new Date(nowMs - LEFT_AFTER_MS).toISOString()];
  for (const { state } of await deps.store.toolCalls.listUnattended(now, before, PAGE)) {
    if (state.draft.status === 'executing') await markOverdue(state, deps);
    else await startWorkflow(deps.client, state);
  }
}
