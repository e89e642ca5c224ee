import { createInvalidInputError } from '../client/error.ts';
import type { Approver, ApproverList } from '../contract/approval/terms.ts';
import { digestOf } from '../contract/canonical.ts';
import { isFullyReversible } from '../contract/dispatch/kinds.ts';
import { createFault } from '../contract/issues.ts';
import type { ActionRule, Pipeline } from '../contract/run/pipeline.ts';
import { findRuleViolation, minimumRuleFor } from '../policy/approval/approval-rules.ts';
import type { PossibleApproval } from '../policy/run/approvals.ts';
import type { TestSession } from './session.ts';

// The request of the copy is checked against the other parts of a rule when it opens.
const ONLY_TIME_LIMITS = { approvers: undefined, quorum: 0, veto: false, allowSilence: true };

/**
 * Throws if a shortened approval, as it was written, violates `maxSeconds` or `atHalfTime` of an approval rule. Its
 * copy would satisfy them, and the test would pass although production refuses the action.
 */
export function requireTimeLimits(
  { approvalRules, people }: TestSession,
  written: readonly PossibleApproval[],
  shortened: Pipeline,
): void {
  const resolve = (list: ApproverList): Approver[] =>
    list
      .flatMap((each) => ('id' in each ? [each.id] : people.listMembers(each.group)))
      .map((id) => ({ id, groups: [] }));
  for (const { path, requester, timeoutSeconds, onTimeout, action, approvers, escalation } of written) {
    if (path.at(-3) !== 'actions') continue;
    const { kind, approval } = path.slice(0, -1).reduce(getMember, shortened) as ActionRule;
    if (approval === 'none' || approval.timeoutSeconds === timeoutSeconds) continue;
    const rule = {
      ...minimumRuleFor(approvalRules, { kind, reversible: isFullyReversible(kind) }),
      ...ONLY_TIME_LIMITS,
    };
    const terms = {
      requester,
      timeoutSeconds,
      onTimeout,
      action,
      digest: digestOf(action),
      rule: { requesterMayDecide: true },
      approvers: resolve(approvers),
      escalation: escalation.map((level) => ({ ...level, to: resolve(level.to) })),
    };
    const violation = findRuleViolation(rule, terms, { trustNamespace: true, groupsOf: (id) => people.listGroups(id) });
    // Other messages are about approvers whom only an earlier stage will name.
    const [, field, message] = /^(timeoutSeconds|escalation): (must .*)$/s.exec(violation ?? '') ?? [];
    if (field !== undefined && message !== undefined)
      throw createInvalidInputError([createFault(['pipeline', ...path, field], message)]);
  }
}

function getMember(value: unknown, segment: string | number): unknown {
  return (value as Record<string | number, unknown>)[segment];
}
