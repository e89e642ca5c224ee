import type { ActionRules } from '../../rules/action-rules.ts';
import type { ApprovalRulesDeps } from '../approval/approval-rules.ts';
import type { TierRules } from '../../policy/agent/tier.ts';
import type { Store } from '../../store/open.ts';
import type { LimitTerms } from '../../store/dispatch/permits.ts';
import type { ArtifactStore } from '../../store/artifact-store.ts';
import type { ExecutorSettings } from '../../kinds/kind.ts';
import type { NamedPipelineDeps } from '../run/removed-kind.ts';
import type { DraftKeys } from './draft-keys.ts';
import type { FounderKeys } from './founder-keys.ts';

/** The dependencies of the role `executor`, the only one with the draft keys and the credentials of providers. */
export interface ExecutorDeps extends ApprovalRulesDeps, NamedPipelineDeps {
  readonly store: Store;
  readonly actionRules?: ActionRules;
  readonly artifacts: ArtifactStore;
  /** Loaded for each use, so that a rotated key is used immediately. */
  readonly keys: () => Promise<DraftKeys>;
  /** The public keys that verify attestations of restricted actions. */
  readonly founderKeys: FounderKeys;
  readonly settings: ExecutorSettings;
  /** The configured limits. Without them, all actions pass. */
  readonly limits: LimitTerms;
  /** The permissions of each trust tier. */
  readonly tierRules: TierRules;
  /** Asks Temporal whether a governed run has ended. Rejects if Temporal is unreachable. */
  readonly hasRunEnded: (runId: string) => Promise<boolean>;
  /** Set while one action is carried out. Its fetches take their subjects under this name. */
  readonly subjectHolder?: string;
  /** Asks Temporal whether a worker polls the task queue of an activity kind. */
  readonly hasWorker?: (taskQueue: string) => Promise<boolean>;
}
