import { z } from 'zod';

const GroundsCode = z.enum([
  // A rule without a `because` has decided.
  'rule_allows',
  'rule_asks',
  'rule_denies',
  'no_rule',
  'no_rules_file',
  'invalid_rules',
  'condition_failed',
  'budget_failed',
  'over_budget',
  'possible_duplicate',
  'facts_changed',
  'approval_rule',
  'session_approval',
  // Only for an approver's edit.
  'other_approvers',
  'rejected_earlier',
  // The reason is shown as written, like a rule's own `because`.
  'other',
]);

/** What the reason for a verdict (`because`) means. It's redacted and erased with that sentence. */
export const Grounds = z.object({
  // A newer version may have more codes.
  code: GroundsCode.catch('other'),
  /** The words before a rule's default reason, such as "on your team's server, ". */
  prefix: z.string().exactOptional(),
  /** With `condition_failed`: the `because` of the rule that is assumed to apply. */
  assumed: z.string().exactOptional(),
  /** With `over_budget`: the budgets, in the terms of the rules file. */
  budget: z.string().exactOptional(),
  /** With `other_approvers`: the `because` of the rule that asks for them. */
  ruleReason: z.string().exactOptional(),
  /** With `session_approval`. */
  approvedBy: z.string().exactOptional(),
});
export type Grounds = Readonly<z.infer<typeof Grounds>>;

export const CodedReason = z.object({ because: z.string(), grounds: Grounds });
export type CodedReason = Readonly<z.infer<typeof CodedReason>>;

export interface VerdictReason {
  readonly because: string;
  /** A judgement without grounds is stored as `other`, so only erased calls and entries of 0.5.0 and earlier have none. */
  readonly grounds?: Grounds | undefined;
}
