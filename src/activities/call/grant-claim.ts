import type { CallAnswer } from '../../contract/call/call.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { BudgetUse } from '../../judge/rule-line.ts';
import { findEdits, isCall } from '../../policy/call/call-request.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { CallDeps } from './call-deps.ts';
import { buildCallUpdate, changeCall, createCaller } from './change-call.ts';
import { getCopyId, storeCopy } from './claim-copy.ts';
import { markUnknown } from './report.ts';

// A caller that was suspended for longer must not start: a person may have settled the outcome in the meantime.
const START_WITHIN_MS = 30_000;

export const NOT_STARTED = 'Mandate could not reach its Temporal server, so the tool was not started.';

/** Hands a new claim to its caller, once Temporal has its copy. Returns undefined if the call has changed instead. */
export async function grantClaim(
  claimed: StoredCall,
  budget: BudgetUse | undefined,
  deps: CallDeps,
): Promise<CallAnswer | undefined> {
  let isFirst: boolean;
  try {
    isFirst = await storeCopy({ state: claimed.state, version: claimed.version, ...omitUndefined({ budget }) }, deps);
  } catch (error) {
    await failUnstarted(claimed, deps);
    throw error;
  }
  return isFirst ? permitStart(claimed) : refuseLostClaim(claimed, deps);
}

/** Hands a claim again to the attempt that holds it, because the first answer was lost. */
export async function repeatClaim(stored: StoredCall, deps: CallDeps): Promise<CallAnswer | undefined> {
  const claimed = await changeCall(stored, deps.store, () => ({ isRepeated: true }));
  if (claimed === 'changed') return undefined;
  const isFirst = await storeCopy({ state: claimed.state, version: claimed.version }, deps);
  return isFirst ? permitStart(claimed) : refuseLostClaim(claimed, deps);
}

/**
 * Returns whether an action that ended because Temporal was away had run before the database was restored. Everything
 * is stopped then.
 */
export async function hidesLostClaim(ended: StoredCall, deps: CallDeps): Promise<boolean> {
  const { state, version } = ended;
  if (state.draft.error !== NOT_STARTED) return false;
  if (await storeCopy({ state, version }, deps)) return false;
  await refuseLostClaim(ended, deps);
  return true;
}

function permitStart({ state: { requestId: id, draft } }: StoredCall): CallAnswer {
  const withinMs = Math.min(START_WITHIN_MS, draft.request.timeoutSeconds * 1_000);
  const startWithinMs = Math.max((draft.begunAtMs ?? 0) + withinMs - Date.now(), 0);
  return { status: 'run', id, ...omitUndefined({ edits: findEdits(draft) }), startWithinMs };
}

/** An earlier claim of the action is not in the database, so the database was restored. */
async function refuseLostClaim({ state }: StoredCall, deps: CallDeps): Promise<undefined> {
  const { client, store } = deps;
  await markUnknown(state, 'The database was restored to a time before an earlier execution of this call.', deps);
  const id = await getCopyId(state.requestId, store);
  const lost = { id, runId: '', type: 'toolCall', closedAt: new Date().toISOString() } as const;
  const { namespace } = client.options;
  await store.recovery.saveComparison({ namespace, until: undefined, lost: [lost] });
  return undefined;
}

class ClaimInUse extends Error {}

/** Ends a call whose claim no caller has received, so that an outage of Temporal leaves no unknown outcome. */
async function failUnstarted({ state: { requestId: id } }: StoredCall, { store, limits }: CallDeps): Promise<void> {
  const time = new Date().toISOString();
  const settlement = { draftId: id, outcome: 'completed_with_error', by: 'attempt', time, error: NOT_STARTED } as const;
  try {
    await store.requests.settleRequestEffect(createCaller(id), settlement, limits, (state, { alerts }) => {
      // The same attempt has asked again, and may have received the claim.
      if (!isCall(state) || state.draft.status !== 'executing' || state.draft.call.isRepeated) throw new ClaimInUse();
      return buildCallUpdate(state, (draft) => {
        draft.addLimitAlertNotifications(alerts);
        draft.recordOutcome({ error: NOT_STARTED }, { source: 'attempt', by: 'attempt' });
      });
    });
  } catch (error) {
    if (!(error instanceof ClaimInUse)) throw error;
  }
}
