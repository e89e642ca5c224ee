import type { DispatchOutcome } from '../src/contract/dispatch/dispatch.ts';
import { actionWorkflowId } from '../src/contract/ids.ts';
import { isFinalStatus } from '../src/policy/dispatch/draft-state.ts';
import type { Claim } from '../src/store/dispatch/claim.ts';
import type { Environment } from './environment.ts';
import { NOTHING, type Received } from './receiver.ts';

/** How a draft stands in the tables, and whether its workflow has ended with it; of several executions, the last. */
export type End =
  | { readonly kind: 'ended'; readonly outcome: Pick<DispatchOutcome, 'status'> }
  /** Its workflow was closed before it had opened the request. */
  | { readonly kind: 'never opened' }
  | { readonly kind: 'stuck'; readonly why: string };

/** One draft as its request, its claim and its receiver tell of it. */
export interface DraftFacts {
  readonly draftId: string;
  readonly end: End;
  readonly claim: Pick<Claim, 'settlement'> | undefined;
  readonly received: Received;
}

// At once, so that thousands of drafts are read in seconds.
const CONCURRENCY = 16;
const ATTEMPTS = 3;

export async function gatherFacts(environment: Environment, draftIds: readonly string[]): Promise<DraftFacts[]> {
  const { store, receiver } = environment;
  const counts = await receiver.counts();
  const facts: DraftFacts[] = [];
  const left = [...draftIds];
  const gather = async (): Promise<void> => {
    for (let draftId = left.pop(); draftId !== undefined; draftId = left.pop()) {
      const end = await endOf(environment, draftId);
      const claim = await store.claims.get(draftId);
      facts.push({ draftId, end, claim, received: counts.get(draftId) ?? NOTHING });
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, gather));
  return facts;
}

async function endOf({ client, calls, store }: Environment, draftId: string): Promise<End> {
  const status = (await store.requests.get(draftId))?.state.draft?.status;
  const handle = client.workflow.getHandle(actionWorkflowId(draftId));
  for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1) {
    const described = await calls.attempt('read an end', () => handle.describe());
    if (described === undefined) continue;
    const { status: workflow, raw } = described;
    if (workflow.name !== 'RUNNING' && workflow.name !== 'PAUSED') {
      if (status === undefined) return { kind: 'never opened' };
      if (isFinalStatus(status)) return { kind: 'ended', outcome: { status } };
    }
    const pending = (raw.pendingActivities ?? []).map(({ activityType, attempt: its, lastFailure, paused }) =>
      [activityType?.name, `attempt ${its}`, paused === true ? 'paused' : '', lastFailure?.message ?? ''].join(' '),
    );
    const does = pending.join('; ') || 'nothing';
    return { kind: 'stuck', why: `it is ${status}, its workflow ${workflow.name}; pending: ${does}` };
  }
  return { kind: 'stuck', why: 'the server does not tell how its workflow stands' };
}
