import type { ApprovalRequest } from '../../contract/approval/request.ts';
import { ApprovalTerms, type Approver, type ApproverList } from '../../contract/approval/terms.ts';
import { digestOf } from '../../contract/canonical.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { quoteEach } from '../../values/plain-text.ts';
import { canReachQuorum, eligibleApprovers, isBarredFromDeciding } from './quorum.ts';
import { isInSet } from './sets.ts';
import { mergeApprovers, type ApprovalState } from './state.ts';

export type OpenedApproval =
  | { readonly ok: true; readonly state: ApprovalState }
  | {
      readonly ok: false;
      readonly error: 'InvalidRequest' | 'IrreversibleDefault' | 'UnsatisfiableQuorum';
      readonly message: string;
    };

/**
 * Opens a request at `nowMs`. Returns an error if it is invalid, if its timeout would approve an irreversible action,
 * or if the approvers cannot reach the quorum.
 */
export function openApproval(input: unknown, nowMs: number): OpenedApproval {
  const parsed = ApprovalTerms.safeParse(input);
  if (!parsed.success) {
    return { ok: false, error: 'InvalidRequest', message: summarizeIssues(parsed.error, input) };
  }
  const terms = parsed.data;
  const actual = digestOf(terms.action);
  if (terms.digest !== actual) {
    const message = `digest: must be ${actual}, the digest of the action, given ${terms.digest}; correct or omit it`;
    return { ok: false, error: 'InvalidRequest', message };
  }
  if (terms.irreversible && terms.onTimeout === 'approve') {
    const message =
      'onTimeout: must not be approve for an irreversible action; choose reject, suspend, escalate or cancelRun';
    return { ok: false, error: 'IrreversibleDefault', message };
  }
  const state = createApprovalState(terms, nowMs);
  if (!canReachQuorum(state)) {
    return { ok: false, error: 'UnsatisfiableQuorum', message: describeUnreachableQuorum(state) };
  }
  return { ok: true, state };
}

/** Explains why the approvers cannot fill a quorum and what to change. */
function describeUnreachableQuorum(state: Pick<ApprovalState, 'terms' | 'approvers'>): string {
  const { quorum } = state.terms.rule;
  const deciders = eligibleApprovers(state);
  for (const set of state.terms.sets ?? []) {
    const able = deciders.filter((person) => isInSet(person, set)).length;
    const names = quoteEach(set.approvers.map((each) => ('id' in each ? each.id : `group:${each.group}`)));
    if (able >= set.quorum) continue;
    const barred = state.approvers.find(
      (person) => isInSet(person, set) && isBarredFromDeciding(state.terms, person.id),
    );
    const cause = barred === undefined ? '' : `, because ${quoteEach([barred.id])} can't approve their own request`;
    return `a rule needs ${set.quorum} of ${names}, but ${able} of them may decide${cause}; add approvers, or lower its quorum`;
  }
  const given = `rule.quorum: given ${JSON.stringify(quorum)}`;
  const asked = new Set(deciders.flatMap(({ groups }) => groups));
  const strange = typeof quorum === 'number' ? [] : Object.keys(quorum).filter((group) => !asked.has(group));
  if (strange.length > 0) {
    return (
      `${given}, but no approver is in the group ${quoteEach(strange)}; ` +
      `groups of the approvers: ${quoteEach([...asked]) || 'none'}; correct the name, or add approvers from that group`
    );
  }
  if (deciders.length === 0) return `${given}, but none of the approvers may decide; add approvers`;
  const people = quoteEach(deciders.map(({ id }) => id));
  return `${given}, but the only approvers who may decide are: ${people}; add approvers, or lower the quorum`;
}

/** Replaces a group by an example member, because its members are not known yet. */
function replaceGroupBySampleMember(approver: ApproverList[number]): Approver {
  return 'group' in approver ? { id: `a member of ${approver.group}`, groups: [approver.group] } : approver;
}

type Fault = Extract<OpenedApproval, { ok: false }>;

/** The parts of a request that determine how it is decided. */
type Asking = Pick<ApprovalRequest, 'requester' | 'rule' | 'timeoutSeconds' | 'onTimeout' | 'action'> &
  Pick<ApprovalRequest, 'approvers' | 'escalation'> &
  Partial<Pick<ApprovalRequest, 'actingAgent' | 'irreversible' | 'editable' | 'digest'>> &
  Pick<ApprovalTerms, 'sets' | 'authors'>;

/**
 * Returns why no decision could satisfy a request, before anything starts. Returns undefined if one could, or if that
 * depends on the members of a group.
 */
export function validateApprovalRequest(request: Asking): Fault | undefined {
  const { requester, rule, timeoutSeconds, onTimeout, action, approvers, escalation } = request;
  const { actingAgent, irreversible, editable, sets, authors, digest = digestOf(action) } = request;
  const terms = { requester, rule, timeoutSeconds, onTimeout, action, digest };
  const whom = {
    approvers: approvers.map(replaceGroupBySampleMember),
    escalation: escalation.map((level) => ({ ...level, to: level.to.map(replaceGroupBySampleMember) })),
  };
  const opened = openApproval(
    { ...terms, ...whom, ...omitUndefined({ actingAgent, irreversible, editable, sets, authors }) },
    0,
  );
  if (opened.ok) return undefined;
  const groups = new Set(approvers.flatMap((each) => ('group' in each ? [each.group] : each.groups)));
  const areAsked = typeof rule.quorum === 'number' || Object.keys(rule.quorum).every((group) => groups.has(group));
  const mayStillBe = areAsked && approvers.some((each) => 'group' in each);
  return opened.error === 'UnsatisfiableQuorum' && mayStillBe ? undefined : opened;
}

function createApprovalState(terms: ApprovalTerms, nowMs: number): ApprovalState {
  return {
    terms,
    status: 'pending',
    action: terms.action,
    digest: terms.digest,
    digests: [terms.digest],
    approvers: mergeApprovers(terms.approvers),
    level: 0,
    levelReachedAtMs: nowMs,
    deadlineMs: nowMs + terms.timeoutSeconds * 1000,
    clockMs: nowMs,
    approvals: [],
    rejections: [],
    takenBackBy: null,
    accepted: [],
  };
}
