import { isHookCall } from '../../contract/dispatch/subject.ts';
import { findScopeViolation } from '../../policy/agent/tier.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { currentAction, currentDigest } from '../../policy/dispatch/draft-state.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { ClaimRequest } from '../../store/dispatch/claim.ts';
import { explainApprovalRuleViolation } from '../approval/approval-rules.ts';
import { applyClaimRefusal } from '../dispatch/claim-draft.ts';
import { checkDraftCoverage } from '../standing-approval.ts';
import type { CallDeps } from './call-deps.ts';
import { buildCallUpdate, changeCall, createCaller } from './change-call.ts';
import type { Changed } from './change-call.ts';
import type { GovernedCall, Ruling } from './governed-call.ts';

// If the database takes longer, the call is judged again, since it may have been stopped in the meantime.
const CLAIM_WITHIN_MS = 5_000;

/**
 * Judges an approved call by the current rules, and claims it if the caller has an attempt. Otherwise the call ends,
 * waits for a limit, or goes to people.
 */
export async function claimCall(
  stored: StoredCall,
  governed: GovernedCall,
  ruling: Ruling,
  deps: CallDeps,
): Promise<Changed> {
  const { store } = deps;
  const { draft } = stored.state;
  const refuse = await findRefusal(stored.state, ruling, deps);
  if (refuse !== undefined) return changeCall(stored, store, refuse);
  const budget = isAllowedByLine(stored.state) ? ruling.budget : undefined;
  const askPeople = (changing: DraftLifecycle): Partial<Ruling['call']> => {
    const because = budget === undefined ? ruling.call.because : `the call exceeds the budget of ${budget.text}`;
    changing.reopenUncoveredDraft(budget === undefined ? 'its standing approval has ended' : because);
    return { ...ruling.call, because };
  };
  const { holder, callId, sessionId, options } = governed;
  if (holder === undefined || options.signal?.aborted === true) {
    const fits = budget === undefined || (await store.toolCalls.fitsBudget(draft.request.agent, budget));
    return fits ? stored : changeCall(stored, store, askPeople);
  }
  const caller = createCaller(stored.state.requestId);
  const { nowMs } = caller;
  const { timeoutSeconds } = governed.given;
  // The call that executes the tool says how long it takes.
  const before = { ...stored.state, draft: { ...draft, request: { ...draft.request, timeoutSeconds } } };
  const claim = toClaim(before, nowMs);
  let { state } = stored;
  const version = await store.requests.claimRequestEffect(
    { ...caller, version: stored.version, byMs: Math.min(nowMs + CLAIM_WITHIN_MS, draft.expiresAtMs) },
    claim,
    { ...deps.limits, attestations: [], mandate: draft.mandate, budget },
    (_, result) => {
      const update = buildCallUpdate(result.claimed ? before : stored.state, (changing) => {
        changing.addLimitAlertNotifications('alerts' in result ? result.alerts : []);
        if (!result.claimed && result.why === 'not_covered') return askPeople(changing);
        if (!result.claimed) return applyClaimRefusal(changing, result, claim.signed.draft, nowMs);
        const approval = { digest: claim.digest, keyId: UNSIGNED, approvedBy: draft.approvedBy ?? '' };
        changing.recordExecutionStart(approval, [], result.use, nowMs);
        return { holder, callId, sessionId, store: governed.given.store };
      });
      ({ state } = update);
      return update;
    },
  );
  return version === 'changed' ? version : { ...stored, version, state };
}

export function isAllowedByLine({ question, draft }: CallRequest): boolean {
  return question === undefined && draft.mandate === undefined;
}

type Change = Parameters<typeof changeCall>[2];

/** Returns what becomes of a call whose approval no longer applies. */
async function findRefusal(request: CallRequest, ruling: Ruling, deps: CallDeps): Promise<Change | undefined> {
  const { requestId: draftId, draft, question } = request;
  const { agent, run } = draft.request;
  const action = currentAction(draft);
  const end =
    (reason: string): Change =>
    (changing) =>
      changing.endWithoutExecution('verify_failed', reason);
  const ask =
    (reason: string): Change =>
    (changing) => {
      changing.reopenUncoveredDraft(reason);
      return ruling.call;
    };
  if (Date.now() >= draft.expiresAtMs) return (changing) => changing.expireDraft();
  // Trust tiers apply to the actions that coding agents propose, not to their commands.
  const tier = isHookCall(action) ? undefined : (await deps.store.trust.get(agent)).tier;
  const outside = tier && findScopeViolation(deps.tierRules, tier, undefined, action);
  if (outside !== undefined) return end(outside[1]);
  if (question !== undefined) {
    const fault = await explainApprovalRuleViolation(action, question.approval.terms, deps);
    return fault === undefined ? undefined : end(fault);
  }
  if (draft.mandate === undefined) return ruling.verdict === 'allow' ? undefined : ask(ruling.call.because);
  if (ruling.call.concern !== undefined) return ask(ruling.call.concern);
  const covered = { draftId, action, agent, run, declared: [], ready: { nonDelegable: [] } };
  const coverage = await checkDraftCoverage(deps.store, draft.mandate, covered);
  return coverage.ok ? undefined : ask(coverage.reason);
}

// The signature of a draft protects the credentials of an executor. A caller uses its own.
const UNSIGNED = 'unsigned';

export function toClaim({ requestId: id, createdAtMs, draft }: CallRequest, claimedMs: number): ClaimRequest {
  const { agent, run, timeoutSeconds } = draft.request;
  const [action, digest] = [currentAction(draft), currentDigest(draft)];
  const toTime = (ms: number): string => new Date(ms).toISOString();
  const times = { createdAt: toTime(createdAtMs), expiresAt: toTime(draft.expiresAtMs) };
  return {
    draftId: id,
    digest,
    kind: action.kind,
    run,
    agent,
    worker: agent,
    time: toTime(claimedMs),
    dueAt: toTime(claimedMs + timeoutSeconds * 1_000),
    signed: { draft: { id, ...action, agent, run, ...times, digest, keyId: UNSIGNED }, signature: '' },
  };
}
