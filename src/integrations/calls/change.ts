import { createEmptyChanges, type RequestChanges } from '../../policy/approval/request-state.ts';
import type { CallDraft, CallRequest } from '../../policy/call/call-request.ts';
import type { CallState } from '../../policy/call/call-state.ts';
import { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import type { RequestUpdate } from '../../store/approval/requests.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { SuccessionRace } from '../../store/call/successors.ts';
import { getErrorCode } from '../../store/database/unavailable.ts';
import type { Store } from '../../store/open.ts';

/** The new version of a call, or `changed` if another process was faster. */
export type Changed = StoredCall | 'changed';

type CallUpdate = RequestUpdate<number> & { readonly state: CallRequest; readonly changes: RequestChanges };

export type CallChange = Omit<CallUpdate, 'createCallerAnswer'>;

/** Builds the update of a call's draft, whose answer is the new version number. `call` replaces parts of the call. */
export function buildCallUpdate(
  state: CallRequest,
  change: (draft: DraftLifecycle) => Partial<CallState> | void,
): CallUpdate {
  const changes = createEmptyChanges();
  const changing = new DraftLifecycle(state.draft, changes);
  const call = { ...state.draft.call, ...change(changing) };
  const draft: CallDraft = { ...changing.draft, call };
  return { state: { ...state, draft }, changes, createCallerAnswer: (version) => version };
}

/** Changes the draft of a call, unless the call has changed since it was read. */
export function changeCall(
  stored: StoredCall,
  store: Pick<Store, 'requests'>,
  change: (draft: DraftLifecycle) => Partial<CallState> | void,
): Promise<Changed> {
  return saveUpdate(stored, store, buildCallUpdate(stored.state, change));
}

/** Saves the next state of a call, unless the call has changed since it was read. */
export async function saveUpdate(
  stored: StoredCall,
  { requests }: Pick<Store, 'requests'>,
  update: CallChange,
): Promise<Changed> {
  const version = await requests.updateRequest<number | null>(createCaller(stored.state.requestId), (current) =>
    current?.version === stored.version
      ? { ...update, createCallerAnswer: (saved) => saved }
      : { createCallerAnswer: () => null },
  );
  return version === null ? 'changed' : { ...stored, version, state: update.state };
}

const UNIQUE_VIOLATIONS = ['23505', 'SQLITE_CONSTRAINT_UNIQUE'];

/**
 * PostgreSQL cannot lock a row that does not exist yet, so a duplicate call may insert a new action first. And the
 * action of another call may claim the same arguments first, or a withdrawal may race with the action that continues
 * its call.
 */
export function yieldToDuplicate(error: unknown): 'changed' {
  if (error instanceof SuccessionRace || UNIQUE_VIOLATIONS.includes(getErrorCode(error))) return 'changed';
  throw error;
}
