import type { DispatchOutcome } from '../dispatch/dispatch.ts';
import type { ApprovalRequestInput, ApprovalResult, DecisionAnswer } from './request.ts';

/** The number of refused messages that the current details of a workflow show. The ledger has the earlier ones. */
export const MAX_SHOWN_REFUSALS = 10;

/** An effect to execute, or whose outcome must be determined. Times are in milliseconds since 1970. */
export interface EffectStep {
  readonly do: 'carry out' | 'look up';
  readonly atMs: number;
  /** Maximum duration of the effect in seconds. */
  readonly timeoutSeconds: number;
  /** The latest time at which the effect may start. */
  readonly expiresAtMs: number;
  /** How long to wait for an executor that can determine the outcome, in milliseconds. Default: no limit. */
  readonly withinMs?: number;
}

/** The next step of a request's workflow: wait for a message until `untilMs`, execute, or end. */
export type NextRequestStep =
  | { readonly do: 'wait'; readonly untilMs?: number; readonly moment?: string }
  | EffectStep
  /** `isOutline` is set if the result leaves out the steps of a long plan. */
  | { readonly do: 'end'; readonly result: ApprovalResult | DispatchOutcome; readonly isOutline?: true };

/** A request that waits for a decision, as the query `openRequests` lists it. */
export interface OpenRequest {
  readonly requestId: string;
  /** The title, the missing approvers and the deadline, for people. */
  readonly text: string;
  // A request that 0.3.0 has opened lacks the other fields until it changes.
  readonly workflowId?: string;
  /** The digest of the action as it is now. A signed decision must contain it. */
  readonly digest?: string;
  readonly title?: string;
  readonly stage?: string;
}

/** What the query lists besides id and text. Null if the request waits for something else than a decision. */
export type OpenDetails = Omit<OpenRequest, 'requestId' | 'text'> | null;

/** What Temporal's web interface shows about a waiting request. */
export interface WaitingRequest {
  /** One line with the title, the approvers and the deadline. */
  readonly text: string;
  readonly open?: OpenDetails;
  /** The run whose workflow must still be told. */
  readonly run?: string;
  /** The run whose workflow shows the text. */
  readonly shownOn?: string;
  /** Search attributes while people are asked. */
  readonly found?: Pick<ApprovalRequestInput, 'approvers' | 'priority'>;
}

/** What activities return to a request's workflow: the version of its row and the next step. */
export interface RequestProgress {
  readonly version: number;
  readonly next: NextRequestStep;
  readonly waiting?: WaitingRequest;
  /** Set at the opening if the request belongs to a run that has a workflow. */
  readonly runWorkflowId?: string;
  /** The workflow of a run that an activity couldn't tell that the request has stopped waiting. */
  readonly removeFrom?: string;
  /** From `carryOut`, which has started nothing: the task queue of the executor that holds the action's MCP session. */
  readonly taskQueue?: string;
}

/** A message to a request. `atMs` is the time at which its workflow received it. */
export interface RequestMessage {
  readonly kind: 'approve' | 'reject' | 'decide' | 'supersede' | 'cancel' | 'lost' | 'changed' | 'unknown';
  readonly payload?: unknown;
  readonly atMs: number;
}

export interface JudgeInput {
  /** The version that the workflow knows. */
  readonly seen: number;
  /** In order of arrival. Empty if only time has passed. */
  readonly messages: readonly RequestMessage[];
  /**
   * The end of the time to account for, so that a late activity does not apply a later deadline. Omitted while more
   * messages are queued.
   */
  readonly untilMs?: number;
  /** Set if an executor may have claimed the draft, so that its effect may have happened even if the database lacks it. */
  readonly mayHaveBegun?: true;
  /** Set if an executor has certainly claimed it. */
  readonly hasClaimed?: true;
  /** The run whose workflow shows what the request waits for. */
  readonly shownOn?: string;
}

export interface JudgedMessages extends RequestProgress {
  /** One per message. Undefined if the row was newer than the workflow knew, in which case nothing was judged. */
  readonly answers?: readonly (DecisionAnswer | null)[];
  /** The latest decisions that this call has refused, one line each. */
  readonly refusals?: readonly string[];
  /** The people whose objections this call has found. */
  readonly objectors?: readonly string[];
}
