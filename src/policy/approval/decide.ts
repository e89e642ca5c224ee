import type { Action } from '../../contract/action.ts';
import { DERIVED_ID_PREFIX, type IncomingDecision } from '../../contract/approval/decision.ts';
import { Decision, type ApprovalStatus, type Edits } from '../../contract/approval/terms.ts';
import type { CodedReason } from '../../contract/call/grounds.ts';
import { canonicalize, digestOf, sha256Hex } from '../../contract/canonical.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { isQuestionAction } from '../../contract/approval/question.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { quoteEach } from '../../values/plain-text.ts';
import { validateCommentLength } from './comments.ts';
import { advanceRequest } from './deadline.ts';
import { expandPermittedEdits, tryExpandEdits } from './edit-paths.ts';
import { refuseInvalidDecision, findDecisionRefusal, type RefusedDecision } from './refusal.ts';
import { quorumGroups, allowsVeto, hasQuorum, canReachQuorum, listGroupsToVoteFor } from './quorum.ts';
import { isInSet } from './sets.ts';
import {
  currentApprovers,
  isEnded,
  listValidVotes,
  type AcceptedDecision,
  type ApprovalState,
  type Vote,
} from './state.ts';

const ANSWER_REQUIRED = 'the answer is missing; write it as the reason';
const REASON_REQUIRED = 'reason: is missing; add a reason, which this request requires for approvals too';

export interface Accepted {
  readonly outcome: 'accepted';
  /** Whether the same decision was accepted before. Nothing changed then. */
  readonly duplicate?: true;
}

/** The status after the decision and after all deadlines up to it. */
export type DecisionResult = (Accepted | RefusedDecision) & { readonly status: ApprovalStatus };

export type Admission =
  | { readonly ok: true; readonly derived?: Edits }
  | { readonly ok: false; readonly reason: string; readonly cause?: CodedReason };

export interface DecideOptions {
  /** The time at which the decision arrived. */
  readonly attestedAtMs?: number;
  /** Validates an edited action. Default: every edit is allowed. */
  readonly checkEditedAction?: (action: Action) => Admission;
  /** Whether an agent will read the comments, which limits their total length. */
  readonly sharesComments?: boolean;
}

/**
 * Judges a decision. Only a valid decision of an approver changes the votes. All others are answered with the reason
 * for their refusal.
 */
export function applyDecision(
  state: ApprovalState,
  message: unknown,
  nowMs: number,
  { attestedAtMs = nowMs, checkEditedAction = () => ({ ok: true }), sharesComments = false }: DecideOptions = {},
): { state: ApprovalState; answer: DecisionResult } {
  const { data: decision, error } = Decision.safeParse(message);
  let judged: JudgedDecision;
  if (error !== undefined) judged = { state, answer: refuseInvalidDecision(summarizeIssues(error, message)) };
  else if (attestedAtMs > nowMs) judged = { state, answer: refuseInvalidDecision(TOO_EARLY) };
  else
    judged = judgeParsedDecision(advanceRequest(state, Math.max(attestedAtMs, state.clockMs)), decision, {
      checkEditedAction,
      sharesComments,
    });
  const after = advanceRequest(judged.state, nowMs);
  return { state: after, answer: { ...judged.answer, status: after.status } };
}

const TOO_EARLY = 'the time of the decision is in the future; correct the clock of the machine that sent the decision';

/** Ends an open request because its run has ended. Does nothing after the deadline. */
export function cancelRequest(state: ApprovalState, nowMs: number): ApprovalState {
  return endOpenRequest(advanceRequest(state, nowMs), 'cancelled');
}

/** Ends an open request because another one replaces it. Does nothing after the deadline. */
export function supersedeRequest(state: ApprovalState, nowMs: number): ApprovalState {
  return endOpenRequest(advanceRequest(state, nowMs), 'superseded');
}

/** A decision whose author is authenticated. */
export type AuthenticatedDecision = Omit<IncomingDecision, 'by' | 'proof'> & { readonly by: string };

/**
 * Completes a received decision. Without a digest, it applies to the current action, unless that was edited: then
 * `applyDecision` refuses it, because the approver may have seen another version. Without an id, an equal decision of
 * the same person counts as the same one.
 */
export function completeDecision(state: ApprovalState, wire: AuthenticatedDecision): unknown {
  // A client repeats a decision that gets no answer in time, and the first copy may have edited the action.
  const firstCopy = state.accepted.find(({ decision }) => decision.decisionId === wire.decisionId)?.decision;
  const digest = wire.digest ?? firstCopy?.digest ?? (state.digests.length === 1 ? state.digest : undefined);
  const complete = digest === undefined ? wire : { ...wire, digest };
  if (wire.decisionId !== undefined) return complete;

  const content = decisionContentKey(complete);
  const earlier = state.accepted.filter(({ decision }) => decisionContentKey(decision) === content);
  const last = earlier.at(-1);
  if (last !== undefined && !mayCastRemovedVoteAgain(state, last)) return last.decision;
  return { ...complete, decisionId: `${DERIVED_ID_PREFIX}${sha256Hex(`${earlier.length} ${content}`)}` };
}

type JudgedDecision = { readonly state: ApprovalState; readonly answer: Accepted | RefusedDecision };

function judgeParsedDecision(
  state: ApprovalState,
  decision: Decision,
  { checkEditedAction, sharesComments }: Required<Omit<DecideOptions, 'attestedAtMs'>>,
): JudgedDecision {
  const earlier = state.accepted.find((each) => each.decision.decisionId === decision.decisionId);
  if (earlier !== undefined) {
    const isSame = canonicalize(earlier.decision) === canonicalize(decision);
    const another = `decisionId: ${JSON.stringify(decision.decisionId)} is the id of another decision; use a new id`;
    return { state, answer: isSame ? { outcome: 'accepted', duplicate: true } : refuseInvalidDecision(another) };
  }
  const refused = findDecisionRefusal(state, decision);
  if (refused !== undefined) return { state, answer: refused };

  if (state.terms.rule.needsReason && !/\S/.test(decision.reason ?? '')) {
    return {
      state,
      answer: refuseInvalidDecision(
        isQuestionAction(state.action) ? ANSWER_REQUIRED : REASON_REQUIRED,
        'reason_missing',
      ),
    };
  }
  const tooLong = sharesComments ? validateCommentLength(state, decision.reason) : undefined;
  if (tooLong !== undefined) return { state, answer: refuseInvalidDecision(tooLong, 'comment_too_long') };
  const place = findVoteGroup(state, decision);
  if ('outcome' in place) return { state, answer: place };
  const permitted = expandPermittedEdits(state.action.payload, state.terms.editable, decision.edits ?? {});
  if ('problem' in permitted)
    return { state, answer: refuseInvalidDecision(`edits: ${permitted.problem}`, 'edit_not_permitted') };
  const edited = applyEdits(state, permitted.expanded, checkEditedAction);
  if ('outcome' in edited) return { state, answer: edited };
  return { state: applyVote(edited.state, decision, place.group, edited.applied), answer: { outcome: 'accepted' } };
}

/** Returns the group that a vote counts for, if any, or a refusal. */
function findVoteGroup(
  state: ApprovalState,
  { by, verdict, group }: Decision,
): RefusedDecision | { readonly group: string | undefined } {
  const own = currentApprovers(state).find(({ id }) => id === by)?.groups ?? [];
  const asked = quorumGroups(state.terms);
  const open = asked === undefined ? own : listGroupsToVoteFor(state, by);
  const listed = quoteEach(open) || 'none';
  if (group !== undefined) {
    if (open.includes(group)) return { group };
    return refuseInvalidDecision(
      `group: must be one of the person's groups that are asked (${listed}), given ${JSON.stringify(group)}`,
    );
  }
  if (asked === undefined || verdict === 'reject') return { group };
  if (open.length === 1) return { group: open[0] };
  // A rule can add approvers who are in none of the pipeline's groups.
  if (open.length === 0 && state.terms.sets?.some((set) => isInSet({ id: by, groups: own }, set))) return { group };
  if (open.length === 0)
    return refuseInvalidDecision(
      `by: ${JSON.stringify(by)} is in none of the groups that must approve, and can only reject; ask a member of ${asked.map((each) => JSON.stringify(each)).join(' or ')}`,
      'not_in_group',
    );
  return refuseInvalidDecision(
    `group: is missing; choose one of the person's groups that are asked: ${listed}`,
    'group_missing',
  );
}

/** Returns the request with the edited action and without votes. Returns it unchanged if the digest stays the same. */
function applyEdits(
  state: ApprovalState,
  expanded: Edits,
  checkEditedAction: (action: Action) => Admission,
): RefusedDecision | { readonly state: ApprovalState; readonly applied: Edits } {
  const edited = applyEditsToPayload(state.action, expanded);
  if (digestOf(edited) === state.digest) return { state, applied: expanded };
  const admission = checkEditedAction(edited);
  if (!admission.ok) {
    const refusedEdit = admission.cause ?? { because: admission.reason, grounds: { code: 'other' } };
    return { ...refuseInvalidDecision(`edits: the edited action is not allowed: ${admission.reason}`), refusedEdit };
  }
  const applied = { ...expanded, ...admission.derived };
  const action = applyEditsToPayload(state.action, applied);
  const digest = digestOf(action);
  const digests = [...state.digests, digest];
  return { state: { ...state, action, digest, digests, approvals: [], rejections: [] }, applied };
}

/** Returns the action that a decision's edits would create, if they're accepted. */
export function previewEditedAction(action: Action, edits: Edits): Action {
  return applyEditsToPayload(action, tryExpandEdits(action.payload, edits));
}

/** Replaces top-level values. */
export function applyEditsToPayload(action: Action, edits: Edits): Action {
  // `fromEntries` also creates a member named `__proto__` as an own property.
  const payload = Object.fromEntries([...Object.entries(action.payload), ...Object.entries(edits)]);
  return { ...action, payload };
}

/** Counts a vote, and ends the request if the vote decides it. */
function applyVote(
  state: ApprovalState,
  decision: Decision,
  group: string | undefined,
  expanded: Edits,
): ApprovalState {
  const { by, decisionId, verdict, reason, despite, edits = {} } = decision;
  const atMs = state.clockMs;
  const vote: Vote = { by, decisionId, ...omitUndefined({ reason, group, despite }), atMs };
  const isExpanded = canonicalize(Object.keys(edits).toSorted()) !== canonicalize(Object.keys(expanded).toSorted());
  const accepted = [...state.accepted, { decision, atMs, ...(isExpanded && { expanded }) }];
  if (verdict === 'approve') {
    const approved = { ...state, accepted, approvals: [...state.approvals, vote] };
    return hasQuorum(approved) ? endOpenRequest(approved, 'approved') : approved;
  }
  const rejected = { ...state, accepted, rejections: [...state.rejections, vote] };
  return allowsVeto(state.terms) || !canReachQuorum(rejected) ? endOpenRequest(rejected, 'rejected') : rejected;
}

function endOpenRequest(state: ApprovalState, status: ApprovalStatus): ApprovalState {
  return isEnded(state) ? state : { ...state, status, endedAtMs: state.clockMs };
}

function decisionContentKey({
  by,
  verdict,
  digest,
  edits,
}: Pick<AuthenticatedDecision, 'by' | 'verdict' | 'digest' | 'edits'>): string {
  return canonicalize([by, verdict, digest ?? null, edits ?? null]);
}

/**
 * Returns whether an edit removed this vote and a later edit restored its digest. Then an equal decision is a new vote.
 */
function mayCastRemovedVoteAgain(state: ApprovalState, { decision }: AcceptedDecision): boolean {
  const stands = listValidVotes(state).some(({ decisionId }) => decisionId === decision.decisionId);
  return !stands && !isEnded(state) && decision.digest === state.digest;
}
