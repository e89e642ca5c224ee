import { isDeepStrictEqual } from 'node:util';
import { explainApprovalRuleViolation } from '../../activities/approval/approval-rules.ts';
import { applyApprovalRules } from '../../activities/approval/call-path.ts';
import { findEntitled } from '../../activities/approval/current-rights.ts';
import { prepareApprovers } from '../../activities/approval/prepare-request.ts';
import type { Principal } from '../../contract/approval/principal.ts';
import { ApproverList, type Approver, type ApproverSet } from '../../contract/approval/terms.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RuleLine } from '../../judge/rule-line.ts';
import { completeTerms } from '../../judge/terms.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { advanceRequest } from '../../policy/approval/deadline.ts';
import { openApproval } from '../../policy/approval/opening.ts';
import { hasQuorum } from '../../policy/approval/quorum.ts';
import { replaceApprovers, type AskedApprovers } from '../../policy/approval/replace-approvers.ts';
import { createEmptyChanges, type ApprovalQuestion } from '../../policy/approval/request-state.ts';
import { isInSet } from '../../policy/approval/sets.ts';
import { isEnded } from '../../policy/approval/state.ts';
import type { CallDraft, CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import { followApprovers, keepRequirements, type CallApprovers } from '../../policy/call/changed-approvers.ts';
import { asksEnough } from '../../policy/call/terms.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { toQuestion, type Call } from './call.ts';
import { saveUpdate, type Changed } from './change.ts';
import type { CallDeps } from './deps.ts';
import { isUnrestricted, type Ruling } from './ruling.ts';
import { signalWorkflow } from './workflow.ts';

// The request keeps the terms of its lines in `draft.call.question`, and they change with its approvers. So the gate
// still compares the right terms with the rules before a claim, whatever has happened to the request in between.

/** What the rules say now about the call of an open request. */
export interface CurrentRules {
  readonly ruling: Ruling;
  readonly needed: CallApprovers;
}

/** Returns whether people are deciding about a call that follows the rules. A run keeps those of its start. */
export function followsRules(request: CallRequest): boolean {
  const { draft, question } = request;
  if (getCallStatus(request) !== 'pending' || question === undefined || 'run' in draft.request.action.target)
    return false;
  return !isEnded(advanceRequest(question.approval, Date.now()));
}

/** Returns whether a worker has yet to notify people who have joined, or to end a request whose votes now suffice. */
export function awaitsWorker({ question }: CallRequest): boolean {
  return question !== undefined && (question.toNotify !== undefined || hasQuorum(question.approval));
}

/**
 * Gives an open request the approvers that the `rules` name, and today's members of its groups. Returns undefined if
 * there is nothing to change.
 */
export async function changeApprovers(
  action: StoredCall,
  rules: CurrentRules | undefined,
  principals: readonly Principal[],
  deps: CallDeps,
): Promise<Changed | undefined> {
  const { state } = action;
  const { draft, question } = state;
  if (question === undefined || !followsRules(state)) return undefined;
  const edited = rules && followLines(draft, rules);
  const byLines = edited && (await askByLines(question, { draft, edited }, principals, deps));
  const next = byLines ?? (await askAnew(question, readApprovers(question), principals, deps));
  if (next === undefined) return undefined;

  const changes = createEmptyChanges();
  const asked = new ApprovalLifecycle(state, question, changes);
  // Notifications did not reach a person who was named in the rules first, and invited later.
  const added = principals.filter(({ createdAt }) => Date.parse(createdAt) > state.createdAtMs).map(({ id }) => id);
  const cite = (person: Approver): JsonObject => citeLine(person, draft, byLines && rules?.ruling);
  asked.changeApprovers(next, await findEntitled(next, deps), added, cite);
  // A person who joins the group of a later escalation level is recorded when that level is reached.
  const isSame = changes.facts.length === 0 && isDeepStrictEqual(next.approval.terms, question.approval.terms);
  if (byLines === undefined && isSame) return undefined;
  const changed = { ...state, question: asked.question, draft: (byLines && edited) ?? draft };
  const saved = await saveUpdate(action, deps.store, { state: changed, changes });
  // Decisions are judged by the saved request. If this signal is lost, the next check sends it again.
  if (saved !== 'changed') void signalWorkflow(deps.client, state).catch(() => undefined);
  return saved;
}

/** Adds the stand-ins that a hook on another machine names. The server learns of that machine's rules only from its calls. */
export async function followTeamHook(
  call: Call,
  action: StoredCall,
  ruling: Ruling | undefined,
  deps: CallDeps,
): Promise<Changed | undefined> {
  if (ruling?.hookTerms === undefined || ruling.isFaulty === true || isUnrestricted(ruling)) return undefined;
  const rules = { ruling, needed: toQuestion(call, ruling) };
  const { draft } = action.state;
  if (!asksEnough(draft.call.question, rules.needed) || followLines(draft, rules) === undefined) return undefined;
  return changeApprovers(action, rules, await deps.store.principals.list(), deps);
}

/** Returns a draft with the approvers that its lines have now, or undefined if they are the same. */
function followLines(draft: CallDraft, { ruling, needed }: CurrentRules): CallDraft | undefined {
  const { approvers: _approvers, sets: _sets, ...kept } = draft.call.question;
  const lineSets = listNamingLines(ruling).map(({ set }) => set);
  const hasFewerLines = (ruling.lines?.length ?? 1) < (draft.call.lines?.length ?? 1);
  const next = followApprovers(draft.call.question, needed, lineSets, hasFewerLines);
  if (next === undefined) return undefined;
  const { approvers, sets, rule } = next;
  const question = { ...kept, ...omitUndefined({ approvers, sets, rule }) };
  const rules = ruling.rules ?? draft.call.followed?.rules;
  const followed = { line: ruling.line, rulesVersion: ruling.source?.loaded.version, rules };
  return { ...draft, call: { ...draft.call, question, followed, hookTerms: ruling.hookTerms } };
}

/** Returns the matching lines that have approvers, their own or those of the file. */
function listNamingLines({ source, line, lines }: Ruling): (Pick<RuleLine, 'line'> & { readonly set: ApproverSet })[] {
  const numbers = lines ?? [line];
  const { rules } = source?.loaded ?? {};
  const matching = rules?.lines.filter((each) => each.line !== undefined && numbers.includes(each.line)) ?? [];
  return matching.flatMap((each) => {
    if (each.terms?.approvers === undefined && each.terms?.quorum === undefined) return [];
    const { approvers, quorum = 1 } = completeTerms(each.terms, rules?.approvers);
    return approvers === undefined ? [] : [{ ...omitUndefined({ line: each.line }), set: { approvers, quorum } }];
  });
}

/** Returns the line and the version of the rules that ask a person. Without a `ruling`, only people have changed. */
function citeLine(person: Approver, { call }: CallDraft, ruling: Ruling | undefined): JsonObject {
  const followed = call.followed ?? call;
  if (ruling === undefined) return omitUndefined({ line: followed.line, rulesVersion: followed.rulesVersion });
  const naming = listNamingLines(ruling).filter(({ set }) => isInSet(person, set));
  return omitUndefined({ line: naming[0]?.line ?? ruling.line, rulesVersion: ruling.source?.loaded.version });
}

function readApprovers({ askedAs, approval: { terms } }: ApprovalQuestion): AskedApprovers {
  return { askedAs, quorum: terms.rule.quorum, ...omitUndefined({ sets: terms.sets }) };
}

/** A call before and after a change of its lines. */
type Drafts = Readonly<Record<'draft' | 'edited', CallDraft>>;

/** Returns whom the changed lines of a draft ask under the operator's approval rules. Escalation levels stay. */
function readEditedApprovers(
  question: ApprovalQuestion,
  { draft, edited }: Drafts,
  deps: CallDeps,
): AskedApprovers | undefined {
  const { askedAs, sets, quorum } = readApprovers(question);
  const [approvers, ...levels] = askedAs;
  const next = keepRequirements(
    { byLines: draft.call.question, asked: { ...omitUndefined({ approvers, sets }), rule: { quorum } } },
    { byLines: edited.call.question, asked: applyApprovalRules(edited, deps) },
  );
  if (next === undefined) return undefined;
  const first = ApproverList.safeParse(next.approvers).data ?? [];
  return { askedAs: [first, ...levels], quorum: next.rule?.quorum ?? 1, ...omitUndefined({ sets: next.sets }) };
}

/**
 * Returns undefined if a new request would be refused, or if its people could not fill the quorum. The request then
 * keeps its approvers and votes, and the gate compares them with the rules.
 */
async function askByLines(
  question: ApprovalQuestion,
  drafts: Drafts,
  principals: readonly Principal[],
  deps: CallDeps,
): Promise<ApprovalQuestion | undefined> {
  const asked = readEditedApprovers(question, drafts, deps);
  const next = asked && (await askAnew(question, asked, principals, deps));
  if (asked === undefined || next === undefined) return undefined;
  const { terms } = next.approval;
  const prepared = await prepareApprovers({ ...terms, approvers: asked.askedAs[0] ?? [] }, deps);
  const [entitled] = await findEntitled(next, deps);
  return prepared.ok && openApproval({ ...terms, approvers: entitled }, 0).ok ? next : undefined;
}

/** Returns undefined if these approvers are too few, or if the approval rules refuse them. */
async function askAnew(
  question: ApprovalQuestion,
  approvers: AskedApprovers,
  principals: readonly Principal[],
  deps: CallDeps,
): Promise<ApprovalQuestion | undefined> {
  const approval = replaceApprovers(question.approval, approvers, principals);
  if (approval === undefined) return undefined;
  const { terms } = approval;
  const isSame = isDeepStrictEqual(terms, question.approval.terms);
  if (!isSame && (await explainApprovalRuleViolation(terms.action, terms, deps)) !== undefined) return undefined;
  return { ...question, approval, askedAs: approvers.askedAs };
}
