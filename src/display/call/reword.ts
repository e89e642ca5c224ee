import type { VerdictReason } from '../../contract/call/grounds.ts';

// Programs and models read the stored reasons, so those keep their wording. People read these instead.

const MISSING = 'some information is missing or invalid';

/** Rewords the stored reason for a verdict. A rule's own `because` stays as written. */
export function rewordReason(reason: VerdictReason): string {
  if (reason.grounds === undefined) return reason.because;
  const { code, prefix = '', assumed, budget = '', approvedBy = 'an approver' } = reason.grounds;
  switch (code) {
    case 'rule_allows':
      return `${prefix}the rules allow this`;
    case 'rule_asks':
      return `${prefix}the rules require approval for this`;
    case 'rule_denies':
      return `${prefix}the rules don't allow this`;
    case 'no_rule':
      return 'no rule allows this automatically';
    case 'no_rules_file':
      return 'this agent has no rules yet, so everything it does needs approval';
    case 'invalid_rules':
      return 'the rules are invalid, so nothing runs until they are fixed';
    case 'possible_duplicate':
      return 'this is normally allowed, but it may be a duplicate';
    case 'facts_changed':
      return 'this is normally allowed, but the facts have changed';
    case 'condition_failed':
      if (assumed === undefined) return `${MISSING}, so Mandate couldn't check the rules`;
      return `${MISSING}, so Mandate assumes that this applies: ${assumed}`;
    case 'budget_failed':
      return `${MISSING}, so Mandate couldn't check the budget`;
    case 'over_budget':
      // Approvers can read "3 calls per 1d", but not an expression.
      return /\b(?:input|context)\./.test(budget) ? 'this is over the budget' : reason.because;
    case 'approval_rule':
      return "your organization's rules require approval for this";
    case 'session_approval':
      return `${approvedBy} allowed this tool for the session`;
    case 'other_approvers':
    case 'rejected_earlier':
    case 'other':
      return reason.because;
  }
}
