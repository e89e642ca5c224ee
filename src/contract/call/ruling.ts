import type { z } from 'zod';
import type { ActionApproval } from '../run/pipeline.ts';

/** What a call takes from a budget. */
export interface BudgetUse {
  /** Calls of one agent with the same name share the budget. */
  readonly name: string;
  /** At least 0. */
  readonly amount: number;
  readonly max: number;
  /** The length of the sliding window. */
  readonly seconds: number;
}

/** What the rules say about one call. */
export interface CallRuling {
  readonly verdict: 'allow' | 'ask' | 'deny';
  /** The line of the rules file, for people and for the model. */
  readonly rule: string;
  readonly because: string;
  /**
   * Who decides. For `allow`, who decides if the budget is spent or the operator's rules require an approval. Without
   * it, a call that needs a person goes to the default approvers.
   */
  readonly approval?: z.input<typeof ActionApproval>;
  readonly budget?: BudgetUse;
}
