import { z } from 'zod';
import { Enforcement } from '../enforcement.ts';
import { JsonValue } from '../json.ts';
import { Chaos } from '../run/chaos.ts';
import type { FindingEvent } from './protocol.ts';
import { AgentStage } from '../run/pipeline.ts';
import type { EndCause, RunWarning } from '../run/run.ts';
import { Name, PrincipalId } from '../text.ts';

export const AgentStatus = z.enum([
  'PENDING',
  'STARTING',
  'RUNNING',
  'PAUSED',
  'COMPLETED',
  'FAILED',
  'REVOKED',
  'RECOVERING',
]);
export type AgentStatus = z.infer<typeof AgentStatus>;

/** Name of a stage or an artifact. The name for one entry of a list ends in its index: `review[0]`. */
const NumberedName = z.string().min(1).max(200);

/** An artifact for a later stage. `path` names the stored bytes, which agents cannot change. */
export const StoredArtifact = z.strictObject({
  name: NumberedName,
  digest: z.string(),
  size: z.int().min(0),
  path: z.string(),
});
export type StoredArtifact = z.infer<typeof StoredArtifact>;

/** Input of the workflow `agentRun`: one agent stage with its templates filled in. */
export const AgentRunInput = z.strictObject({
  runId: z.string().min(1).max(200),
  path: z.string(),
  stage: AgentStage.extend({ name: NumberedName }),
  requester: PrincipalId,
  /** Set if the run, or one that it continues, was started by name. Its starter may be no operator. */
  isNamed: z.literal(true).optional(),
  /** With `isNamed`: the pipeline's name, under which the configuration has its current version. */
  namedPipeline: Name.optional(),
  /** Set if the run was started with a start key, which can't answer questions. */
  isRequesterKey: z.literal(true).optional(),
  /** Missing if the run is from 0.9.0 or earlier, and only rechecks a plan on request, before its first step is proposed. */
  rechecksByDefault: z.literal(true).optional(),
  dryRun: z.literal(true).optional(),
  inputs: z.record(Name, JsonValue),
  artifacts: z.array(StoredArtifact),
  /** Values of the templates in its commands, by full name. Files of this stage are added when they exist. */
  names: z.record(z.string(), JsonValue).default({}),
  baseDirectory: z.string().optional(),
  chaos: Chaos.optional(),
  enforcement: Enforcement.prefault({}),
});
export type AgentRunInput = z.infer<typeof AgentRunInput>;

export interface AgentOutcome {
  readonly agentId: string;
  readonly status: AgentStatus;
  readonly phase: string;
  readonly artifacts: readonly StoredArtifact[];
  readonly error?: string;
  /** A note for people about an agent that completed. */
  readonly note?: string;
  readonly noteCode?: string;
  readonly warnings?: readonly RunWarning[];
  /** True if a request of this agent timed out with `onTimeout: cancelRun`. */
  readonly cancelsRun: boolean;
  /** Set if an exact plan has stopped: whether a step's approvers rejected it, or let it expire. */
  readonly wasDenied?: boolean;
  readonly endCause?: EndCause;
  readonly effects: readonly { readonly draftId: string; readonly status: string }[];
}

export const Revocation = z.object({
  /** The operator, or `policy` after a violation. */
  by: z.string().nullable(),
  reason: z.string(),
});
export type Revocation = Readonly<z.infer<typeof Revocation>>;

export interface CheckResult {
  readonly name: string;
  readonly passed: boolean;
  /** Why it failed, or the last lines it printed. */
  readonly detail: string;
  /** The end of what a failed check printed, for the agent. */
  readonly output?: string;
  /** Set if the check proposed an action, which only an agent may do during its turn. */
  readonly proposed?: { readonly proposalId: string; readonly kind: string };
  /** Set if the check reported a finding that people must judge. */
  readonly finding?: Omit<FindingEvent, 'type'>;
}

export interface PackageResult {
  readonly digest: string;
  readonly artifacts: readonly StoredArtifact[];
  readonly missing: readonly string[];
}

// Mandate receives its own keys, database and Temporal credentials in these variables.
const RESERVED_NAMES = /^(MANDATE_|TEMPORAL_|DATABASE_URL|PG)/i;

export const RESERVED_NAMES_MESSAGE =
  'variables that begin with MANDATE_, TEMPORAL_, DATABASE_URL or PG are reserved for Mandate; pass the value under another name';

/** Returns whether a variable is a setting of Mandate or Temporal. Those of a database may also be a project's. */
export function isOwnSetting(name: string): boolean {
  return /^(?:MANDATE|TEMPORAL)_/i.test(name);
}

/** Returns whether an environment variable is reserved for Mandate and never passed to agents. */
export function isReservedVariableName(name: string): boolean {
  return RESERVED_NAMES.test(name);
}
