import { applyClaimRefusal } from '../../activities/dispatch/claim-refusal.ts';
import { getCopyId } from '../../activities/recovery/claim-copies.ts';
import type { CallAnswer } from '../../contract/call/call.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { findEdits, isAllowedByLine, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import { keepFirstWaiter } from '../../policy/call/waiters.ts';
import { currentAction, currentDigest } from '../../policy/dispatch/draft-state.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import type { Charge } from '../../store/call/budgets.ts';
import { checkPredecessor } from '../../store/call/successors.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { ClaimRequest } from '../../store/dispatch/claim.ts';
import { reopen } from './ask.ts';
import { isIdentifiedByArguments, digestContext, identifyEdited, type Call } from './call.ts';
import { buildCallUpdate, changeCall, yieldToDuplicate, type Changed } from './change.ts';
import { storeCopy } from './copy.ts';
import type { CallDeps } from './deps.ts';
import { GIVEN_BACK, isGivenBack, giveBackUndelivered } from './give-back.ts';
import { listFactRecords } from './log.ts';
import { isFromOtherSession } from './other-session.ts';
import { markUnknown } from './report.ts';
import { citeRuling, findBudget, type Ruling } from './ruling.ts';
import { saveForPollers } from './save-later.ts';
import { notifyWorkflow } from './workflow.ts';

// If the database takes longer, the call is judged again, since it may have been stopped in the meantime.
const CLAIM_WITHIN_MS = 5_000;

// A caller that was suspended for longer must not start: a person may have settled the outcome in the meantime.
const START_WITHIN_MS = 30_000;

/**
 * Claims an approved action for its caller. Otherwise the action ends, waits for a pause or a limit, or goes to people.
 * Without an answer, the gate reads the situation again, and so also finds that the caller has gone.
 */
export async function claimCall(
  call: Call,
  approved: StoredCall,
  ruling: Ruling,
  deps: CallDeps,
): Promise<CallAnswer | Changed> {
  // While the call waited, the agent's key may have been revoked, or its run may have ended.
  await call.connection.checkCaller?.();
  if (call.connection.signal?.aborted === true) return 'changed';
  const charges = await deps.store.budgets.toCharges(findBudget(approved.state, ruling) ?? []);
  const saved = await saveClaim(call, approved, { ruling, charges }, deps);
  if (saved === 'changed' || getCallStatus(saved.state) !== 'running') return notifyWorkflow(deps.client, saved);
  return handOverClaim(call, saved, charges, deps);
}

/** Checks pauses, limits and budgets, and writes the claim or its refusal, all in one transaction. */
async function saveClaim(
  call: Call,
  { unsaved, ...action }: StoredCall,
  { ruling, charges }: { readonly ruling: Ruling; readonly charges: readonly Charge[] },
  deps: CallDeps,
): Promise<Changed> {
  const { attemptDigest: holder, callId, sessionId, given } = call;
  let { state } = action;
  const { draft } = state;
  const caller = createCaller(state.requestId);
  const { nowMs } = caller;
  // The call that executes the tool says how long it takes.
  const timed = { ...state, draft: { ...draft, request: { ...draft.request, timeoutSeconds: given.timeoutSeconds } } };
  const claim = toClaimRequest(timed, nowMs);
  // The line that allows the claim may differ from the one that allowed the action.
  const { rule, line, lines, rulesVersion, because, grounds } = isAllowedByLine(state)
    ? citeRuling(ruling)
    : draft.call;
  const cited = { rule, line, lines, rulesVersion, because, grounds };
  const mayHavePoller =
    call.entrance.offersLater === true && (unsaved === undefined || draft.call.replaces !== undefined);
  // `CallState` explains these fields.
  const claimed = {
    contextDigest: digestContext(call),
    editedIdentity: identifyEdited(call, draft),
    // An edit can move the action to the group of a waiting call, which must find it there.
    retryGroup: ruling.retryGroup ?? draft.call.retryGroup,
    isSole: (isIdentifiedByArguments(call) && given.repeatable === false) || undefined,
    isClaimedByRepeat: (mayHavePoller && given.dueId === undefined) || undefined,
    waiters: isFromOtherSession(call, state) ? keepFirstWaiter(draft) : draft.call.waiters,
    isReversible: ruling.isIrreversible === false || undefined,
    hasTurn: ruling.turnEndsAtMs !== undefined || undefined,
  };
  const claiming = deps.store.requests.claimRequestEffect(
    {
      ...caller,
      version: action.version,
      byMs: Math.min(nowMs + CLAIM_WITHIN_MS, draft.expiresAtMs, ruling.turnEndsAtMs ?? Infinity),
      seenGists: ruling.seenGists,
    },
    claim,
    { ...deps.limits, attestations: [], mandate: draft.mandate, charges },
    (_, result) => {
      const update = buildCallUpdate(result.claimed ? timed : action.state, (changing) => {
        changing.addLimitAlertNotifications('alerts' in result ? result.alerts : []);
        if (!result.claimed && result.why === 'not_covered')
          return reopen(changing, call, {
            action,
            ruling,
            reason: result.reason,
            exceeded: 'exceeded' in result ? result.exceeded : undefined,
          });
        if (!result.claimed) return applyClaimRefusal(changing, result, claim.signed.draft, nowMs);
        const approval = { digest: claim.digest, keyId: UNSIGNED, approvedBy: draft.approvedBy ?? '' };
        changing.recordExecutionStart(approval, [], result.use, nowMs);
        return { holder, callId, sessionId, store: given.store, ...cited, ...claimed };
      });
      // The facts of an action that must go on waiting stay, because a change of them makes it ask.
      const isWaiting = getCallStatus(update.state) === 'approved';
      if (unsaved === undefined && !isWaiting)
        update.changes.judged.push(...listFactRecords(state.requestId, call, ruling));
      ({ state } = update);
      return { ...update, saveRelated: saveForPollers(call, state), check: unsaved && checkPredecessor(state) };
    },
    unsaved && { ...action, unsaved },
  );
  const version = await claiming.catch(yieldToDuplicate);
  return version === 'changed' ? version : { ...action, version, state };
}

/** Hands a claim to its caller, once Temporal has its copy. A restore of the database cannot take that copy back. */
async function handOverClaim(
  { connection }: Call,
  claimed: StoredCall,
  charges: readonly Charge[],
  deps: CallDeps,
): Promise<CallAnswer | 'changed'> {
  let isOnlyClaim: boolean;
  try {
    isOnlyClaim = await storeCopy(
      { state: claimed.state, version: claimed.version, ...(charges.length > 0 && { charges }) },
      deps,
    );
  } catch (error) {
    await giveBackUndelivered(claimed, deps);
    throw error;
  }
  if (!isOnlyClaim) return refuseLostClaim(claimed, deps);
  if (connection.signal?.aborted !== true) return permitStart(claimed);
  await giveBackUndelivered(claimed, deps);
  return GIVEN_BACK;
}

/** Hands a claim again to the attempt that holds it, because the first answer was lost. */
export async function repeatClaim(call: Call, stored: StoredCall, deps: CallDeps): Promise<CallAnswer | 'changed'> {
  await call.connection.checkCaller?.();
  const { repeats = 0 } = stored.state.draft.call;
  const claimed = await changeCall(stored, deps.store, () => ({ repeats: repeats + 1 }));
  if (claimed === 'changed') return claimed;
  // The first request may have ended before Temporal had the copy.
  return handOverClaim(call, claimed, await deps.store.budgets.listCharges(stored.state.requestId), deps);
}

/**
 * Returns whether an action whose claim was given back had run before the database was restored, and then stops all
 * agents. A refund is paid, the restore loses that, and the refund is claimed again and given back while Temporal is
 * down. Only Temporal's copy of the first claim shows that the next action would pay twice.
 */
export async function hidesLostClaim(ended: StoredCall, deps: CallDeps): Promise<boolean> {
  const { state, version } = ended;
  if (!isGivenBack(state.draft)) return false;
  if (await storeCopy({ state, version }, deps)) return false;
  await refuseLostClaim(ended, deps);
  return true;
}

function permitStart({ state: { requestId: id, draft } }: StoredCall): CallAnswer {
  const withinMs = Math.min(START_WITHIN_MS, draft.request.timeoutSeconds * 1_000);
  const startWithinMs = Math.max((draft.begunAtMs ?? 0) + withinMs - Date.now(), 0);
  const more = omitUndefined({ edits: findEdits(draft), reversible: draft.call.isReversible });
  return { status: 'run', id, ...more, startWithinMs };
}

const LOST_CLAIM = 'The database was restored to a time before an earlier execution of this call.';

/** An earlier claim of the action is not in the database, so the database was restored. */
async function refuseLostClaim({ state }: StoredCall, deps: CallDeps): Promise<'changed'> {
  const { client, store } = deps;
  await markUnknown(state, toActionError('restored', LOST_CLAIM), deps, { hasLostClaim: true });
  const id = await getCopyId(state.requestId, store);
  const lost = { id, runId: '', type: 'toolCall', closedAt: new Date().toISOString() } as const;
  const { namespace } = client.options;
  // Recording a loss stops all agents, until an operator has accepted it.
  await store.recovery.saveComparison({ namespace, until: undefined, lost: [lost] });
  return 'changed';
}

// An executor checks the signature of a draft before it uses Mandate's credentials. A tool runs in its agent's process,
// with that agent's credentials, so its draft needs no signature.
const UNSIGNED = 'unsigned';

export function toClaimRequest({ requestId: id, createdAtMs, draft }: CallRequest, claimedMs: number): ClaimRequest {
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
