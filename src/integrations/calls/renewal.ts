import type { JsonObject } from '../../contract/json.ts';
import { permitsAnyEdit } from '../../judge/terms.ts';
import { findDuplicateWarning } from '../../policy/approval/warnings.ts';
import { findEdits, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import { formatTerms, meetsTerms } from '../../policy/call/terms.ts';
import { toQuestion, type Call } from './call.ts';
import { isUnrestricted, type Ruling } from './ruling.ts';
import type { ApprovedSituation, Judged, PendingSituation } from './situation.ts';
import type { CallStep } from './step.ts';

// The causes of a withdrawal that are no change of approvers.
const IRREVERSIBLE = 'irreversible';
const APPROVED_FOR_SESSION = 'approved for the session';
const CHANGED_FACTS = 'changed facts';
const OVERTAKEN = 'overtaken';

const NEW_TERMS = 'The rules now have other terms for this call, so a new request replaces this one.';

/** Returns the step that withdraws an open request, if what its approvers were asked is out of date. */
export function findWithdrawal(call: Call, situation: PendingSituation | ApprovedSituation): CallStep | undefined {
  const { action, ruling, progress } = situation;
  const terms = findNewTerms(call, action.state, ruling);
  // Two callers with different rules would otherwise withdraw each other's requests without end.
  const isReplacedAlready = situation.is === 'pending' && terms === progress.replaced?.terms;
  if (terms !== undefined && !isReplacedAlready)
    return {
      do: 'withdraw',
      action,
      ...explainNewTerms(action.state, ruling),
      terms,
      edits: findCarriedEdits(call, action.state, terms),
    };

  const lapse = situation.is === 'approved' ? situation.approval.lapse : undefined;
  if (lapse !== undefined) return { do: 'withdraw', action, code: 'other', reason: lapse, terms: '' };

  const renewal = findRenewal(call, action.state, situation);
  return renewal && { do: 'withdraw', action, ...renewal, edits: findEdits(action.state.draft) };
}

/** A possible duplicate can't be approved for the session, so its terms change even if the rules don't. */
function explainNewTerms({ draft }: CallRequest, { concerns = [] }: Ruling): Pick<Renewal, 'code' | 'reason'> {
  return draft.call.offersSession && findDuplicateWarning(concerns) !== undefined
    ? { code: 'other', reason: 'This call now has a possible duplicate, so a new request with a warning replaces it.' }
    : { code: 'rules_changed', reason: NEW_TERMS };
}

/**
 * Returns the terms that the rules require now, if people were asked under weaker ones: Ana was asked, and the line
 * now needs two approvers.
 */
function findNewTerms(call: Call, request: CallRequest, ruling: Ruling): string | undefined {
  const { draft, question } = request;
  const status = getCallStatus(request);
  if (ruling.isFaulty === true || (status === 'approved' && question === undefined)) return undefined;
  // People have allowed this MCP tool, with any arguments, for the session. So its other calls need not wait any more.
  if (ruling.isApprovedForSession && status === 'pending' && draft.call.offersSession) return APPROVED_FOR_SESSION;
  if (isUnrestricted(ruling)) return undefined;
  if (ruling.isIrreversible === true && draft.call.question.irreversible !== true) return IRREVERSIBLE;
  const isEdited = draft.edited !== undefined;
  // An approver has lowered 900 to 9, which a line allows, so no other approvers are needed. `refuseEdit` says the same.
  // If only an approval rule makes the call ask, `findObstacle` checks that rule.
  if (isEdited && permitsAnyEdit(ruling.isRaised === true ? { ...ruling, verdict: 'allow' } : ruling)) return undefined;
  // The line of the edited arguments need not permit edits itself.
  const needed = { ...toQuestion(call, ruling), ...(isEdited && { editable: draft.call.question.editable ?? [] }) };
  if (needed.approvers === undefined && hasSameLine(request, ruling)) return undefined;
  return meetsTerms(request, needed) ? undefined : formatTerms(needed);
}

/**
 * Returns whether the rule that opened a request is unchanged. If it names no approvers, the request asked the server's
 * default ones. It keeps them if the server no longer has any, because a new request would be refused.
 */
function hasSameLine({ draft }: CallRequest, { line, source }: Ruling): boolean {
  const asked = draft.call.followed ?? draft.call;
  return asked.line === line && asked.rulesVersion === source?.loaded.version;
}

/**
 * Returns the edits of a withdrawn request, if they can be the cause of its new terms. An approver chooses another
 * order, whose facts need other approvers. These are then asked about that order, not about the first one.
 */
function findCarriedEdits({ given }: Call, { draft }: CallRequest, terms: string): JsonObject | undefined {
  return given.context !== undefined || terms === IRREVERSIBLE ? findEdits(draft) : undefined;
}

type Renewal = Omit<Extract<CallStep, { do: 'withdraw' }>, 'do' | 'action' | 'edits'>;

/** Returns why a new request must replace this one, if its approvers have not seen what the call would do now. */
function findRenewal(
  { attemptDigest, given }: Call,
  request: CallRequest,
  { ruling, progress, isGuest, outdated }: Judged,
): Renewal | undefined {
  // An approver has changed the arguments to ones that ran before, and wasn't told.
  if (outdated !== undefined)
    return {
      code: 'duplicate_started',
      reason: 'These arguments have already run, so a new request asks again.',
      terms: OVERTAKEN,
    };
  if (ruling.isOvertaken === true)
    return {
      code: 'duplicate_started',
      reason: 'A reworded call has started in the meantime, so a new request asks again.',
      terms: OVERTAKEN,
    };
  if (ruling.changedFacts === undefined) return undefined;
  const isPoller = given.dueId !== undefined;
  const reason = 'The facts of this call have changed, so a new request asks again.';
  // A model that cancels flight B while the cancellation of flight A waits has made another call.
  const renewal: Renewal = { code: 'facts_changed', reason, terms: CHANGED_FACTS, isSuperseded: !isPoller };
  // A poller passes an action that no person has approved to people as it is.
  if (getCallStatus(request) === 'approved') return request.question === undefined && isPoller ? undefined : renewal;
  // A poll may repeat old facts, and another session has other facts. Either would replace requests without end.
  const isFresh = attemptDigest !== undefined && isGuest !== true;
  return isFresh && progress.replaced?.terms !== CHANGED_FACTS ? renewal : undefined;
}
