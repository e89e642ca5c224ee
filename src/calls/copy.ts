import { ActivityExecutionAlreadyStartedError, type Client } from '@temporalio/client';
import { TOOL_CALL } from '../contract/call/call.ts';
import { callActivityId, CALLS_QUEUE } from '../contract/ids.ts';
import type { CallRequest } from '../policy/call/call-request.ts';
import type { Charge } from '../store/call/budgets.ts';
import type { Store } from '../store/open.ts';
import type { OutcomeDeps } from './deps.ts';
import { withinTime } from './within-time.ts';

// Temporal keeps a copy of each claim as a standalone activity, which no worker executes and the report ends. Its
// id can be used once, so a claim that a restored database has lost cannot be made again.

/** The input of the activity. */
export interface ClaimCopyInput {
  readonly state: CallRequest;
  readonly version: number;
  readonly charges?: readonly Charge[];
  /** The only charge, in a copy of format 4. */
  readonly budget?: Charge;
}

// Reports that are this late still reach the copy.
const LATE_SECONDS = 600;

const OUTCOMES = ['happened', 'failed'] as const;
type KnownOutcome = (typeof OUTCOMES)[number];
const REASONS = { happened: 'The call took effect.', failed: 'The call did not take effect.' } as const;

const ORIGINS = new WeakMap<Store, string>();

/** Stores the copy of a claim. Returns false if Temporal has the copy of another claim of the same action. */
export async function storeCopy(copy: ClaimCopyInput, { client, store }: OutcomeDeps): Promise<boolean> {
  const { requestId, draft } = copy.state;
  const id = await getCopyId(requestId, store);
  try {
    await withinTime(client, () =>
      client.activity.start(TOOL_CALL, {
        id,
        args: [copy],
        taskQueue: CALLS_QUEUE,
        scheduleToCloseTimeout: (draft.request.timeoutSeconds + LATE_SECONDS) * 1_000,
        retry: { maximumAttempts: 1 },
        idReusePolicy: 'REJECT_DUPLICATE',
        idConflictPolicy: 'FAIL',
      }),
    );
    return true;
  } catch (error) {
    if (!(error instanceof ActivityExecutionAlreadyStartedError)) throw error;
    const first = (await readCopy(client, id)).copy?.state.draft;
    return first !== undefined && first.call.holder === draft.call.holder && first.begunAtMs === draft.begunAtMs;
  }
}

/** Ends a copy with the outcome as the reason. Temporal cannot complete an activity that no worker has started. */
export async function endCopy(id: string, outcome: KnownOutcome, { client, store }: OutcomeDeps): Promise<void> {
  const handle = client.activity.getHandle(await getCopyId(id, store));
  await withinTime(client, () => handle.terminate(REASONS[outcome]));
}

export async function readCopy(
  client: Client,
  activityId: string,
): Promise<{ readonly copy: ClaimCopyInput | undefined; readonly outcome: KnownOutcome | undefined }> {
  const description = await withinTime(client, () =>
    client.activity.getHandle(activityId).describe({ includeInput: true, includeOutcome: true }),
  );
  const [copy] = (await description.getInput<[ClaimCopyInput]>()) ?? [];
  const reason = (await description.getOutcomeFailure())?.message;
  return { copy, outcome: OUTCOMES.find((each) => REASONS[each] === reason) };
}

/** The id names the database, because several may share a namespace. A claim is in the ledger, so that is not empty. */
export async function getCopyId(id: string, store: Store): Promise<string> {
  const origin = ORIGINS.get(store) ?? (await store.ledger.getFirstEntry())?.hash ?? '';
  ORIGINS.set(store, origin);
  return callActivityId(origin, id);
}
