// Without a key, nothing says whether an identical action is meant to happen again. A daily job does mean that, while two
// runs that were open at the same time have usually found the same work. So an action that can't be undone is a *repeat*
// if an identical one has started and hadn't ended before its own run began. It then only runs if its approvers were told.
//
// Being told of an action that still waits for a decision isn't enough, because people approve one of the two and expect
// the other to be rejected.

import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { AgentRecord } from '../agent/record.ts';
import type { ActionRequest, RequestState } from '../approval/request-state.ts';
import { listRequestWarnings } from '../approval/warnings.ts';
import type { ListedStep } from '../plan/state.ts';
import { includesAction } from '../run/same-job.ts';
import { STARTED_STATUSES, wasApprovedDespite } from './action-key.ts';
import { digestInputs, type AddedInputs } from './draft-state.ts';

/** Two actions are identical if they share a digest, and their kind adds the same inputs of the run to both. */
export interface ActionValuesId {
  /** Of the action as it was proposed, and of what its kind's schemas make of it. */
  readonly digests: readonly string[];
  /** Null if they're unknown, as for a built-in kind. That matches any inputs. */
  readonly inputs: string | null;
}

/** Another action with the same values, or a step that will become one. */
export interface IdenticalAction {
  /** What an approval names to accept it. See `Mention`. */
  readonly actionId: string;
  readonly run: string;
  readonly stage: string | undefined;
  /** A step that hasn't been reached is `approved` or `pending`, like its plan. */
  readonly status: DraftStatus;
  /** How people recognize its run. Only set within one job. */
  readonly runStart?: RunStart;
  /** How an operator finds an action of another job. */
  readonly citation?: string;
}

interface RunStart {
  readonly pipeline: string;
  readonly requester: string;
  readonly time: string;
}

export function identifyValues(digest: string, parsedDigest: string | undefined, added: AddedInputs): ActionValuesId {
  return {
    digests: parsedDigest === undefined ? [digest] : [digest, parsedDigest],
    inputs: digestInputs(added) ?? null,
  };
}

export function toIdenticalAction({ requestId, draft }: ActionRequest): IdenticalAction {
  return { actionId: requestId, run: draft.request.run, stage: draft.request.stage, status: draft.status };
}

/**
 * A stage has its own checks against its earlier actions, and so has a run that asks for each action. Only a plan can
 * be approved without knowing of another stage's actions.
 */
export function isFromElsewhere({ run, stage }: IdenticalAction, { spec }: AgentRecord): boolean {
  return run !== spec.runId || (spec.stage.plan?.exact === true && stage !== spec.stage.name);
}

export function hasBegun({ status }: IdenticalAction): boolean {
  return STARTED_STATUSES.includes(status);
}

/** Returns whether an approval that names an action accepts it, because it needs no further decision to happen. */
export function isAcceptable(other: IdenticalAction): boolean {
  return hasBegun(other) || other.status === 'approved';
}

export function selectAcceptableIds(others: readonly IdenticalAction[]): string[] {
  return others.filter(isAcceptable).map(({ actionId }) => actionId);
}

export function isRepeatAccepted(own: RequestState, other: ActionRequest): boolean {
  return includesAction(own.draft?.acceptedRepeats, other.requestId) || wasApprovedDespite(own, other);
}

/** Returns the actions that a step's warnings name, and that the approval of its plan therefore accepts. */
export function listNamedInPlan({ duplicateOf, repeats = [] }: ListedStep): string[] {
  return [...duplicateOf, ...repeats];
}

/** Returns the actions that a step's request has named as identical to the later steps of its plan. */
export function listLaterRepeatIds(state: RequestState): string[] {
  return listRequestWarnings(state).flatMap((warning) =>
    warning.code === 'similar_action' ? (warning.laterIds ?? []) : [],
  );
}
