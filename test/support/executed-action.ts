import { randomUUID } from 'node:crypto';
import { DispatchInput, type DispatchRequest } from '../../src/contract/dispatch/dispatch.ts';
import { createEmptyChanges, type RequestState } from '../../src/policy/approval/request-state.ts';
import { createDraft, type DraftState, type Outcome } from '../../src/policy/dispatch/draft-state.ts';
import type { Store } from '../../src/store/open.ts';
import { aClaim, NO_LIMITS, NO_TERMS } from '../store/facts.ts';

/**
 * Runs an agent that proposes an action without approval, and executes the action if it has an outcome. Returns its
 * id.
 */
export async function executeAction(
  { requests }: Store,
  given: Partial<DispatchRequest>,
  { proposed, executed, outcome }: { proposed: string; executed?: string; outcome?: Outcome | 'unknown' },
): Promise<string> {
  const id = given.draftId ?? randomUUID();
  const request = DispatchInput.parse({
    draftId: id,
    action: { kind: 'github_comment', target: { repo: 'acme/site', issue: 7 }, payload: { body: 'Hello' } },
    agent: 'packer',
    run: 'run-1',
    requester: 'gus',
    approval: 'none',
    ...given,
  });
  const change = (state: RequestState, changes: Partial<DraftState>): RequestState =>
    state.draft === undefined ? state : { ...state, draft: { ...state.draft, ...changes } };
  const nowMs = Date.parse(proposed);
  const draft: DraftState = { ...createDraft(request, nowMs), status: 'approved', approvedBy: 'policy' };
  const state: RequestState = { requestId: id, workflowId: `action/${id}`, createdAtMs: nowMs, draft };
  await requests.upsertRequest({ id, call: randomUUID(), nowMs, execution: '', given: '' }, () => ({
    state,
    createCallerAnswer: () => null,
  }));
  if (executed === undefined || outcome === undefined) return id;
  const { agent, run, action } = request;
  const { signed } = aClaim();
  const claim = aClaim({
    draftId: id,
    agent,
    run,
    kind: action.kind,
    time: executed,
    signed: { ...signed, draft: { ...signed.draft, ...action } },
  });
  const atMs = Date.parse(executed);
  await requests.claimRequestEffect(
    { id, call: randomUUID(), nowMs: atMs, version: 1, byMs: Infinity },
    claim,
    NO_TERMS,
    (now) => ({
      state: change(now, { status: 'executing' }),
      changes: createEmptyChanges(),
      createCallerAnswer: () => null,
    }),
  );
  const [status, details] =
    outcome === 'unknown'
      ? (['needs_reconciliation', { error: 'The connection was lost.' }] as const)
      : (['receipt' in outcome ? 'completed' : 'completed_with_error', outcome] as const);
  await requests.settleRequestEffect(
    { id, call: randomUUID(), nowMs: atMs },
    {
      draftId: id,
      outcome: status === 'needs_reconciliation' ? 'unknown' : status,
      by: 'worker-1',
      time: executed,
      ...details,
    },
    NO_LIMITS,
    (now) => ({
      state: change(now, { status, ...details }),
      changes: createEmptyChanges(),
      createCallerAnswer: () => null,
    }),
  );
  return id;
}
