import type { Client } from '@temporalio/client';
import type { RightsDeps } from '../../activities/approval/current-rights.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import type { TierRules } from '../../policy/agent/tier.ts';
import type { DefaultApprovers } from '../../policy/approval/default-approvers.ts';
import type { LimitTerms } from '../../store/dispatch/permits.ts';
import type { Store } from '../../store/open.ts';

/** What records the outcomes of calls. */
export interface OutcomeDeps {
  readonly client: Client;
  readonly store: Store;
  readonly limits: LimitTerms;
}

/** What governs calls. It needs no executor and no draft key, because the callers execute their tools. */
export interface CallDeps extends OutcomeDeps, DefaultApprovers, Omit<RightsDeps, 'store'> {
  /** Has the copies of projects' rules, by which Mandate notices that a file has vanished. */
  readonly dataFolder?: string | undefined;
  readonly tierRules: TierRules;
  /** Returns the current rules of an agent with a key. Default: none, so that every call asks. */
  readonly loadRules?: ((agent: string) => Promise<LoadedRules>) | undefined;
  /** Returns the rules that an operator has applied for an agent. Over `/mcp/NAME`, they add to those of the project. */
  readonly loadAppliedRules?: ((agent: string) => Promise<LoadedRules | undefined>) | undefined;
  /** How long a call waits for a worker to open its request. Default: 15 seconds. */
  readonly openWithinMs?: number;
  /** Compares the database with Temporal before the first call. Workers do this when they start. */
  readonly checkRestore?: () => Promise<void>;
}
