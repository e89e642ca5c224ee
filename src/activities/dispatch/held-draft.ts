import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import type { SignedDraft } from '../../contract/dispatch/draft.ts';
import { abortAfter } from '../../lib/abort-after.ts';
import { draftIdentity, type DraftState } from '../../policy/dispatch/draft-state.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { buildDraftUpdate } from '../approval/request-change.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { lookUpAtProvider } from './look-up-at-provider.ts';
import { recordOutcome } from './settle-outcome.ts';

const LOOK_WITHIN_MS = 10_000;
// The delays between the first attempts grow to a minute. After these, only an operator settles the action.
const MAX_LOOKS = 8;

/**
 * Records the effect of an action that was open in a restored backup, if its provider has it. Returns undefined
 * otherwise: finding nothing proves nothing, so the claim stays refused until an operator confirms.
 */
export async function lookUpHeldDraft(
  draft: DraftState,
  signed: SignedDraft,
  { call }: ActivityCall,
  deps: ExecutorDeps,
): Promise<RequestProgress | undefined> {
  if (draft.restoredFrom === undefined || draft.waits >= MAX_LOOKS) return undefined;
  const found = await lookUpAtProvider(signed, deps, abortAfter(LOOK_WITHIN_MS));
  if (!('happened' in found)) return undefined;
  return (await recordOutcome(draftIdentity(draft), found, { kind: 'witness' }, call, deps)).nextStep;
}

/** Lets a held action run, unless it has ended in the meantime. */
export async function confirmHeldDraft(
  held: StoredRequest,
  { by, reason }: { readonly by: string; readonly reason: string | undefined },
  { call, nowMs }: ActivityCall,
  { store }: Pick<ExecutorDeps, 'store'>,
): Promise<RequestProgress> {
  const gap = await store.gaps.get();
  return store.requests.updateRequest<RequestProgress>({ id: held.state.requestId, call, nowMs }, ({ state } = held) =>
    buildDraftUpdate(state, nowMs, (lifecycle) => {
      if (lifecycle.draft.status === 'approved') lifecycle.confirmNotExecuted(by, reason, gap?.until);
    }),
  );
}
