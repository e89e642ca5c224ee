import type { Client } from '@temporalio/client';
import type { LoadedRules } from '../../judge/rule-set.ts';
import type { TierRules } from '../../policy/agent/tier.ts';
import type { LimitTerms } from '../../store/dispatch/permits.ts';
import type { Store } from '../../store/open.ts';
import type { ApprovalRulesDeps } from '../approval/approval-rules.ts';

/** What records the outcomes of calls. */
export interface OutcomeDeps {
  readonly client: Client;
  readonly store: Store;
  readonly limits: LimitTerms;
}

/** What governs calls. It needs no executor and no draft key, because the callers execute their tools. */
export interface CallDeps extends OutcomeDeps, Omit<ApprovalRulesDeps, 'store'> {
  readonly tierRules: TierRules;
  /** Returns the current rules file. Default: none, so that every call asks. */
  readonly loadRules?: (() => LoadedRules) | undefined;
  /** Compares the database with Temporal before the first call. Workers do this when they start. */
  readonly checkRestore?: () => Promise<void>;
  /** The person who decides if no rule names approvers. */
  readonly user?: string | undefined;
}
