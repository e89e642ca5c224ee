import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import { explainAlreadyDone, isInFlight, STARTED_STATUSES, toKeyError } from '../../policy/dispatch/action-key.ts';
import { awaitKey } from '../../policy/dispatch/draft-delays.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { currentDigest } from '../../policy/dispatch/draft-state.ts';
import type { Store } from '../../store/open.ts';
import type { DraftRefusal } from './claim-checks.ts';

// Another action's effect can cause these. For example, a kind's `check` finds that the invoice has just been paid.
const CAUSED_BY_WORLD: readonly DraftRefusal['result'][] = ['verify_failed', 'rejected', 'postponed'];

/** Returns the action that has started with a refused step's key, which then decides what becomes of the step. */
export async function findOvertaker(
  { requestId, draft }: RequestState,
  { result }: DraftRefusal,
  { claims }: Pick<Store, 'claims'>,
): Promise<ActionRequest | undefined> {
  if (draft?.step === undefined || draft.key === undefined || !CAUSED_BY_WORLD.includes(result)) return undefined;
  const [started] = await claims.listDuplicates(requestId, { key: draft.key }, STARTED_STATUSES);
  return started;
}

/** Ends an approved action whose key another one has claimed. A step first waits for that action's outcome. */
export function applyTakenKey(changing: DraftLifecycle, holder: ActionRequest, nowMs: number): void {
  const { draft } = changing;
  const { run } = draft.request;
  const taken = toKeyError(holder, run);
  if (draft.step !== undefined && isInFlight(holder.draft)) return awaitKey(changing, taken.error, nowMs);

  // An edited step is no longer what its plan lists.
  const isListed = draft.step !== undefined && draft.edited === undefined;
  const step = { digest: currentDigest(draft), adjustments: draft.adjustments, run };
  const done = isListed ? explainAlreadyDone(step, holder) : undefined;
  if (done !== undefined) return changing.endWithoutExecution('cancelled', done);
  changing.endWithoutExecution('rejected', taken);
}
