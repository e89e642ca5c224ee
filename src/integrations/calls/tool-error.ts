import { buildDraftUpdate } from '../../activities/approval/request-change.ts';
import { recordOutcome } from '../../activities/dispatch/settle-outcome.ts';
import { digestOf } from '../../contract/canonical.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { draftIdentity } from '../../policy/dispatch/draft-state.ts';
import { NO_WORKFLOW } from '../../store/call/tool-calls.ts';
import { endCopy } from './copy.ts';
import type { OutcomeDeps } from './deps.ts';
import { findCall } from './report.ts';
import { signalWorkflow } from './workflow.ts';

/** An ordinary error of a relayed tool that has run. Models deal with these all day, so it's no work for an operator. */
export interface ToolError {
  readonly attempt: string;
  /** `failed` if a second execution does no harm. */
  readonly outcome: 'failed' | 'unknown';
  readonly error: string;
}

/** Ends a call with its tool's error. Its budget stays spent. Only the attempt that has the claim can report this. */
export async function reportToolError(
  { agent, id }: { readonly agent: string; readonly id: string },
  { attempt, outcome, error }: ToolError,
  deps: OutcomeDeps,
): Promise<void> {
  const stored = await findCall(agent, id, deps.store);
  if (stored?.state.draft.call.holder !== digestOf(attempt)) return;
  const { state } = stored;
  if (outcome === 'unknown') {
    await leaveUnknown(id, sanitizeError(error), deps);
  } else {
    const source = { kind: 'attempt', provider: undefined, hasErred: true } as const;
    await recordOutcome(draftIdentity(state.draft), { failed: error }, source, 'report/attempt/failed', deps);
  }
  // The client doesn't wait for Temporal.
  void endCopy(id, outcome === 'unknown' ? 'erred' : 'failed', deps).catch(() => undefined);
  if (stored.execution !== NO_WORKFLOW || state.draft.status !== 'executing')
    void signalWorkflow(deps.client, state).catch(() => undefined);
}

async function leaveUnknown(id: string, error: string, { store, limits }: OutcomeDeps): Promise<void> {
  const nowMs = Date.now();
  await store.requests.settleRequestEffect(
    { id, call: 'report/attempt/erred', nowMs },
    { draftId: id, outcome: 'unknown', by: 'attempt', time: new Date(nowMs).toISOString(), hasErred: true },
    limits,
    (state, { alerts }) =>
      buildDraftUpdate(state, nowMs, (draft) => {
        draft.addLimitAlertNotifications(alerts);
        draft.leaveUnknown(toActionError('other', error));
      }),
  );
}
