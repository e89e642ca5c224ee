import { ActivityExecutionAlreadyStartedError, type Client } from '@temporalio/client';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { ActionCopy } from '../../contract/dispatch/usage.ts';
import { callActivityId, CALLS_QUEUE } from '../../contract/ids.ts';
import type { Store } from '../../store/open.ts';

// Temporal keeps a copy of a claim as a standalone activity, which no worker executes. Its id can be used once, so a
// claim that a restored database has lost cannot be made again.

const ORIGINS = new WeakMap<Store, string>();

/** Stores the copy of a claim, unless the action already has one. Returns the copy that Temporal keeps. */
export async function ensureCopy<Copy>(
  client: Client,
  id: string,
  copy: Copy,
  openSeconds: number,
): Promise<Copy | undefined> {
  try {
    await client.activity.start(TOOL_CALL, {
      id,
      args: [copy],
      taskQueue: CALLS_QUEUE,
      scheduleToCloseTimeout: openSeconds * 1_000,
      retry: { maximumAttempts: 1 },
      idReusePolicy: 'REJECT_DUPLICATE',
      idConflictPolicy: 'FAIL',
    });
    return copy;
  } catch (error) {
    if (!(error instanceof ActivityExecutionAlreadyStartedError)) throw error;
    const description = await client.activity.getHandle(id).describe({ includeInput: true });
    return (await description.getInput<[Copy]>())?.[0];
  }
}

/** Returns false if Temporal has the copy of another claim of the same action. */
export async function storeActionCopy(copy: ActionCopy, client: Client, store: Store): Promise<boolean> {
  // The workflow gets the outcome, so the copy needn't stay open for it.
  const first = await ensureCopy(client, await getCopyId(copy.action.draftId, store), copy, 1);
  return first?.action.usage?.claimedAt === copy.action.usage?.claimedAt;
}

/** The id names the database, because several may share a namespace. A claim is in the ledger, so that is not empty. */
export async function getCopyId(id: string, store: Store): Promise<string> {
  const origin = ORIGINS.get(store) ?? (await store.ledger.getFirstEntry())?.hash ?? '';
  ORIGINS.set(store, origin);
  return callActivityId(origin, id);
}
