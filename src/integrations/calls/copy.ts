import type { Client } from '@temporalio/client';
import { ensureCopy, getCopyId } from '../../activities/recovery/claim-copies.ts';
import type { ActionCopy } from '../../contract/dispatch/usage.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { Charge } from '../../store/call/budgets.ts';
import type { OutcomeDeps } from './deps.ts';
import { withinTime } from './within-time.ts';
import { NO_TEMPORAL } from './workflow.ts';

/** Temporal's copy of a call's claim. The call's report ends it. */
export interface ClaimCopyInput {
  readonly state: CallRequest;
  readonly version: number;
  readonly charges?: readonly Charge[];
  /** The only charge, in a copy of format 4. */
  readonly budget?: Charge;
}

// Reports that are this late still reach the copy.
const LATE_SECONDS = 600;

const OUTCOMES = ['happened', 'failed', 'erred'] as const;
type ReportedOutcome = (typeof OUTCOMES)[number];
const REASONS = {
  happened: 'The call took effect.',
  failed: 'The call did not take effect.',
  erred: 'The tool returned an error.',
} as const;

/** Stores the copy of a claim. Returns false if Temporal has the copy of another claim of the same action. */
export async function storeCopy(copy: ClaimCopyInput, { client, store }: OutcomeDeps): Promise<boolean> {
  if (client === NO_TEMPORAL) return true;
  const { requestId, draft } = copy.state;
  const id = await getCopyId(requestId, store);
  const openSeconds = draft.request.timeoutSeconds + LATE_SECONDS;
  const first = (await withinTime(client, () => ensureCopy(client, id, copy, openSeconds)))?.state.draft;
  return first !== undefined && first.call.holder === draft.call.holder && first.begunAtMs === draft.begunAtMs;
}

/** Ends a copy with the outcome as the reason. Temporal cannot complete an activity that no worker has started. */
export async function endCopy(id: string, outcome: ReportedOutcome, { client, store }: OutcomeDeps): Promise<void> {
  const handle = client.activity.getHandle(await getCopyId(id, store));
  await withinTime(client, () => handle.terminate(REASONS[outcome]));
}

export async function readCopy(
  client: Client,
  activityId: string,
): Promise<{ readonly copy: ClaimCopyInput | ActionCopy | undefined; readonly outcome: ReportedOutcome | undefined }> {
  const description = await withinTime(client, () =>
    client.activity.getHandle(activityId).describe({ includeInput: true, includeOutcome: true }),
  );
  const [copy] = (await description.getInput<[ClaimCopyInput | ActionCopy]>()) ?? [];
  const reason = (await description.getOutcomeFailure())?.message;
  return { copy, outcome: OUTCOMES.find((each) => REASONS[each] === reason) };
}
