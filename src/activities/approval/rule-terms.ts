import { APPROVAL_TIMEOUT_SECONDS, type ApprovalTerms, type ApproverSet } from '../../contract/approval/terms.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { readExplicitTtl } from '../../contract/dispatch/ttl.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { ActionApproval } from '../../contract/run/pipeline.ts';
import { combineTerms, toNamedSets } from '../../judge/terms.ts';
import type { ReadResult } from '../../kinds/read-with.ts';
import type { MinimumApprovalRule } from '../../policy/approval/approval-rules.ts';
import { tightenTerms } from '../../policy/approval/call-terms.ts';
import { listNeededSets, uniteSets } from '../../policy/approval/sets.ts';
import type { ActionJudgement } from '../../rules/judge-action.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

export type RequestTerms = ActionApproval & Pick<ApprovalTerms, 'sets'>;

/** Returns terms that need the rules' approvers as well as any that the pipeline names. */
export function findRuleTerms(
  input: DispatchInput,
  judged: ActionJudgement,
  minimum: MinimumApprovalRule,
  trustNamespace: boolean,
): ReadResult<RequestTerms> {
  const { approval } = input;
  if (typeof approval === 'object') return addRuleTerms(approval, judged, trustNamespace);

  const { terms, title } = judged;
  const named = toNamedSets(terms);
  // The request must not promise more time than the action has.
  const timeoutSeconds = Math.min(terms.timeoutSeconds ?? APPROVAL_TIMEOUT_SECONDS, readExplicitTtl(input) ?? Infinity);
  const { sets, quorum, ...timing } = tightenTerms(
    { ...named, approvers: uniteSets(named.sets), timeoutSeconds },
    minimum,
  );
  if (sets.length === 0)
    return {
      ok: false,
      reason:
        'The action needs approval, but the rules name no approvers. An operator has to add "approvers" to the rules file.',
    };
  const rule = { quorum, requesterMayDecide: trustNamespace };
  const given = { ...timing, rule, ...omitUndefined({ editable: terms.editable, title }) };
  const { data, error } = ActionApproval.safeParse(given);
  if (error !== undefined) return { ok: false, reason: summarizeIssues(error, given) };
  const needsSets = sets.length > 1 || data.escalation.length > 0;
  return { ok: true, value: { ...data, ...(needsSets && { sets }) } };
}

function addRuleTerms(
  approval: ActionApproval,
  { terms, title }: ActionJudgement,
  trustNamespace: boolean,
): ReadResult<RequestTerms> {
  const { rule, onTimeout, escalation } = approval;
  if (rule.majority)
    return {
      ok: false,
      reason: 'The pipeline\'s "majority" can\'t be combined with a rule\'s approvers. Use "quorum" instead.',
    };

  const named = toNamedSets(terms);
  const sets = [...listNeededSets(approval).map(omitClaimedGroups), ...named.sets];
  const added = uniteSets(named.sets).map((each) => ('id' in each ? { ...each, groups: [] } : each));
  const { timeoutSeconds, editable } = combineTerms([
    terms,
    { timeoutSeconds: approval.timeoutSeconds, editable: approval.editable },
  ]);
  const value: RequestTerms = {
    ...approval,
    ...omitUndefined({ title, timeoutSeconds, editable }),
    approvers: [...approval.approvers, ...added],
    // A quorum by group can't express a rule's total.
    sets: named.quorum > 1 ? [...sets, { approvers: uniteSets(sets), quorum: named.quorum }] : sets,
    // Otherwise a level would extend the rule's deadline.
    escalation:
      terms.timeoutSeconds === undefined ? escalation : escalation.map((level) => ({ ...level, restartsClock: false })),
    onTimeout: onTimeout === 'approve' ? 'reject' : onTimeout,
    rule: { ...rule, veto: true, requesterMayDecide: rule.requesterMayDecide && trustNamespace },
  };
  return { ok: true, value };
}

function omitClaimedGroups({ approvers, quorum }: ApproverSet): ApproverSet {
  return { approvers: approvers.map((each) => ('id' in each ? { id: each.id } : each)), quorum };
}
