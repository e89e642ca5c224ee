import type { TierRules } from '../../policy/agent/tier.ts';
import type { ArtifactStore } from '../artifact-store.ts';
import type { EnforcementDeps } from '../enforcement/enforce.ts';

/** Dependencies of the role `agents`. They include neither the draft key nor a provider's credentials. */
export interface AgentDeps extends EnforcementDeps {
  readonly artifacts: ArtifactStore;
  /** Seconds without renewal after which another agent may take a task. */
  readonly lockSeconds: number;
  /** Permissions of each trust tier. */
  readonly tierRules: TierRules;
}
