import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import { createFailure } from '../../failures.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { buildRequestUpdate } from '../approval/request-change.ts';
import type { ExecutorDeps } from './executor-deps.ts';

/**
 * Returns the request, at least in the version that its workflow has seen.
 *
 * @throws RequestLost if it is older or missing, because the database was restored from a backup.
 */
export async function requireCurrentRequest(
  id: string,
  knownVersion: number,
  { store }: Pick<ExecutorDeps, 'store'>,
): Promise<StoredRequest> {
  const existing = await store.requests.get(id);
  if (existing !== undefined && existing.version >= knownVersion) return existing;
  throw createRequestLostError(id);
}

export function createRequestLostError(id: string): Error {
  return createFailure(
    'RequestLost',
    `The database was restored from a backup without the latest state of request ${id}. Check whether its action happened before you propose it again.`,
  );
}

/** Returns the next step of the workflow without changing the request. */
export function getNextRequestStep({ version, state }: StoredRequest, { nowMs }: ActivityCall): RequestProgress {
  return buildRequestUpdate(state, undefined, nowMs).createCallerAnswer(version);
}
