import { randomUUID } from 'node:crypto';
import { createDraft } from '../../src/policy/dispatch/draft-state.ts';
import { DispatchInput } from '../../src/contract/dispatch/dispatch.ts';
import { createEmptyChanges, type RequestState } from '../../src/policy/approval/request-state.ts';
import type { ClaimRequest } from '../../src/store/dispatch/claim.ts';
import type { ClaimResult, ClaimTerms, SettleClaim, SettleResult } from '../../src/store/dispatch/claims.ts';
import type { Store } from '../../src/store/open.ts';
import type { LimitTerms } from '../../src/store/dispatch/permits.ts';

/** Claims a draft like the executor, with its own request and ledger entry. */
export async function claimDraft(
  { requests }: Pick<Store, 'requests'>,
  claim: ClaimRequest,
  terms: ClaimTerms,
): Promise<ClaimResult | 'changed'> {
  const { draftId: id, time } = claim;
  const nowMs = Date.parse(time);
  const version = await openRequest({ requests }, claim);
  return requests.claimRequestEffect<ClaimResult>(
    { id, call: randomUUID(), nowMs, version, byMs: Infinity },
    claim,
    terms,
    (state, result) => ({
      ...noted(state, claim, result.claimed ? 'effect.claimed' : undefined),
      createCallerAnswer: () => result,
    }),
  );
}

/** Opens the request of a draft. Its version is 1 until the draft is claimed. */
export async function openRequest({ requests }: Pick<Store, 'requests'>, claim: ClaimRequest): Promise<number> {
  const { draftId, run, agent, time, kind } = claim;
  const nowMs = Date.parse(time);
  const request = DispatchInput.parse({
    draftId: draftId.padEnd(22, '_').replaceAll('/', '-'),
    action: { kind, target: {}, payload: {} },
    agent,
    run,
    requester: 'gus',
    approval: 'none',
  });
  const state = {
    requestId: draftId,
    workflowId: `action/${draftId}`,
    createdAtMs: nowMs,
    draft: { ...createDraft(request, nowMs), status: 'approved' },
  } as const;
  await requests
    .upsertRequest({ id: draftId, call: randomUUID(), nowMs, execution: '', given: '' }, (standing) =>
      standing === undefined ? { state, createCallerAnswer: () => null } : { createCallerAnswer: () => null },
    )
    // Another process may open it at the same moment.
    .catch(() => undefined);
  return 1;
}

export function settleDraft(
  { requests }: Pick<Store, 'requests'>,
  settlement: SettleClaim,
  terms: LimitTerms,
): Promise<SettleResult> {
  const { draftId: id, time } = settlement;
  return requests.settleRequestEffect<SettleResult>(
    { id, call: randomUUID(), nowMs: Date.parse(time) },
    settlement,
    terms,
    (state, result) => ({
      ...noted(state, { draftId: id, run: 'run-1', agent: 'agent-1' }, result.settled ? 'effect.settled' : undefined),
      createCallerAnswer: () => result,
    }),
  );
}

function noted(
  state: RequestState,
  { draftId, run, agent }: Pick<ClaimRequest, 'draftId' | 'run' | 'agent'>,
  type: 'effect.claimed' | 'effect.settled' | undefined,
) {
  const changes = createEmptyChanges();
  if (type !== undefined) changes.facts.push({ type, run, agent, body: { draftId } });
  return { state, changes };
}
