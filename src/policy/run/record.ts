import type { StoredArtifact } from '../../contract/agent/agent.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { findClosestName } from '../../values/closest-name.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RunTermination } from '../../contract/run/run-progress.ts';
import type { EndCause, RunInput, RunStatus, RunSubject, RunWarning, StageResult } from '../../contract/run/run.ts';
import type { Pause } from '../pause.ts';
import {
  listAllStages,
  entryIndexSuffix,
  isInsideStage,
  endsBeforeStart,
  isTopLevelStage,
  type PlacedStage,
} from './stage-paths.ts';

/** A run, as plain JSON. */
export interface RunRecord {
  readonly runId: string;
  readonly workflowId: string;
  /** Incremented with each change. */
  readonly version: number;
  /** The id of the first execution of its workflow. Another workflow with the same run id is refused. */
  readonly execution: string;
  /** The validated request with the defaults of its inputs. */
  readonly request: RunInput;
  /** Whether the requester is proven, or needs no proof. */
  readonly isRequesterProven: boolean;
  /** Set if it was started by a pipeline's name, so that its requester only chose the inputs. */
  readonly isNamed?: true;
  /** Set if it continues such a run, whose starter's inputs it keeps. */
  readonly continuesNamed?: true;
  /** Whether a missed action fails its stage. A run keeps the behaviour that it started with. */
  readonly failsOnMissedActions?: true;
  /** Missing in runs of 0.9.0 and earlier, which keep their way of rechecking plans. */
  readonly rechecksByDefault?: true;
  /** The values of the pipeline's variables, evaluated at the start of the run. */
  readonly variables: JsonObject;
  readonly label?: RunLabel;
  /** A paused run keeps this status and has `pause`. */
  readonly status: Exclude<RunStatus, 'paused'>;
  readonly startedAt: string;
  readonly endedAt?: string;
  /** That of the stage which ended the run. */
  readonly endCause?: EndCause;
  /** Outer stages come before the stages inside them. */
  readonly stages: readonly StageRecord[];
  readonly pause?: Pause;
  /** Set when the run is being ended: running stages were asked to stop, and no more start. */
  readonly stopping?: RunTermination;
  /** When retention removed the inputs and outputs. */
  readonly prunedAt?: string;
  /** The time of the restored backup in which the run was open. It may have acted after that. */
  readonly restoredFrom?: string;
  /** Number of refused messages. */
  readonly refused: number;
}

/** What tells a run from others of its pipeline. It's redacted. */
export interface RunLabel extends RunSubject {
  /** The title and the objective before they were shortened. */
  readonly searchText: string;
}

export interface StageRecord extends StageResult {
  /** The request of a gate. */
  readonly requestId?: string;
  /** Files for later stages. */
  readonly artifacts: readonly StoredArtifact[];
  /** JSON data that later conditions and templates can read. */
  readonly outputs: JsonObject;
  /** The entries of a `forEach`. */
  readonly entries?: readonly Json[];
  /** How this stage's failure ends the run. Set on a running stage while the stages inside it are being stopped. */
  readonly endsRun?: RunFailure;
  readonly warnings?: readonly RunWarning[];
  /** What a finished agent proposed, for later conditions. */
  readonly actions?: readonly Readonly<Record<'actionId' | 'kind' | 'outcome', string>>[];
}

/** The final status of a run that did not complete. */
export type RunFailure = Exclude<RunStatus, 'running' | 'paused' | 'completed'>;

export type StageEnd = Pick<StageRecord, 'warnings'> &
  (
    | {
        readonly status: 'completed';
        readonly artifacts?: readonly StoredArtifact[];
        readonly outputs?: JsonObject;
        readonly note?: string;
        readonly noteCode?: string;
      }
    | {
        readonly status: 'failed';
        readonly run: RunFailure;
        readonly error: string;
        readonly errorCode?: string | undefined;
        readonly endCause?: EndCause;
      }
  );

/** The validated request of a new run. */
export interface Admitted {
  readonly request: RunInput;
  /** Includes defaults. */
  readonly inputs: JsonObject;
  readonly variables: JsonObject;
}

export function createRunRecord(
  name: Pick<RunRecord, 'runId' | 'workflowId' | 'execution'>,
  { request, inputs, variables }: Admitted,
  startedAt: string,
): RunRecord {
  // The number of entries of a list is known only when its stage starts.
  const stages = listAllStages(request.pipeline, 0).map(createStageRecord);
  const its = { ...name, request: { ...request, inputs }, variables, failsOnMissedActions: true as const };
  return {
    ...its,
    rechecksByDefault: true,
    isRequesterProven: false,
    version: 0,
    status: 'running',
    startedAt,
    stages,
    refused: 0,
  };
}

export function createStageRecord({ path, stage }: PlacedStage): StageRecord {
  return {
    path,
    name: stage.name + entryIndexSuffix(path),
    kind: stage.kind,
    status: 'pending',
    ...(stage.kind === 'agent' && omitUndefined({ agentId: stage.agent.id, workflow: stage.agent.workflow })),
    artifacts: [],
    outputs: {},
  };
}

/** Failures come first, because long lists are cut. */
export function listRunWarnings({ stages }: Pick<RunRecord, 'stages'>): RunWarning[] {
  const rank = ({ code }: RunWarning): number => (code === 'action_failed' ? 0 : 1);
  return stages.flatMap(({ warnings = [] }) => warnings).sort((a, b) => rank(a) - rank(b));
}

/** Returns whether a stage runs in its own workflow. Other stages only contain stages. */
export function hasOwnWorkflow({ kind }: Pick<StageRecord, 'kind'>): boolean {
  return kind === 'agent' || kind === 'gate';
}

/** Returns the surrounding stage that has failed and is waiting for its running stages to end. */
export function findFailedSurroundingStage({ stages }: RunRecord, path: string): StageRecord | undefined {
  return stages.find((stage) => stage.endsRun !== undefined && isInsideStage(path, stage.path));
}

type ContinuationResult =
  | { readonly ok: true; readonly before: readonly StageRecord[]; readonly run: RunRecord }
  | { readonly ok: false; readonly message: string };

/** Creates a run that continues an earlier one. The stages before `from` are copied with their results. */
export function createRunContinuedFromStage(from: string, earlier: RunRecord, fresh: RunRecord): ContinuationResult {
  const own = fresh.stages.filter(({ path }) => isTopLevelStage(path));
  const first = own.find(({ name }) => name === from);
  if (first === undefined) {
    const names = own.map(({ name }) => name);
    const meant = findClosestName(from, names);
    const advice = meant === undefined ? `choose from ${names.join(', ')}` : `did you mean ${meant}?`;
    return { ok: false, message: `"${from}" is not a top-level stage of the pipeline; ${advice}` };
  }
  const before = earlier.stages.filter(({ path }) => endsBeforeStart(path, first.path));
  const open = before.find(({ path, status }) => isTopLevelStage(path) && status !== 'completed');
  if (open !== undefined) {
    const message = `the earlier stage "${open.name}" didn't complete (${open.status}); start from that stage`;
    return { ok: false, message };
  }
  const rest = fresh.stages.filter(({ path }) => !endsBeforeStart(path, first.path));
  return { ok: true, before, run: { ...fresh, stages: [...before, ...rest] } };
}

/** Returns whether the run's pipeline is one that the server lists, and not one that its requester has sent. */
export function hasNamedPipeline({ isNamed, continuesNamed }: Pick<RunRecord, 'isNamed' | 'continuesNamed'>): boolean {
  return isNamed === true || continuesNamed === true;
}
