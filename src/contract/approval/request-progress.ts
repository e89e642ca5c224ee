import type { DispatchOutcome } from '../dispatch/dispatch.ts';
import type { ApprovalRequestInput, ApprovalResult, DecisionAnswer } from './request.ts';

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
  | { readonly do: 'end'; readonly result: ApprovalResult | DispatchOutcome };

/** What Temporal's web interface shows about a waiting request. */
export interface WaitingRequest {
  /** One line with the title, the approvers and the deadline. */
  readonly text: string;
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
}

/** A message to a request. `atMs` is the time at which its workflow received it. */
export interface RequestMessage {
  readonly kind: 'approve' | 'reject' | 'decide' | 'supersede' | 'cancel' | 'lost' | 'changed';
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
  /**
   * Set if an executor claimed the draft, so that its effect may have happened even if the database does not show it.
   */
  readonly mayHaveBegun?: true;
  /** The run whose workflow shows what the request waits for. */
  readonly shownOn?: string;
}

export interface JudgedMessages extends RequestProgress {
  /** One per message. Undefined if the row was newer than the workflow knew, in which case nothing was judged. */
  readonly answers?: readonly (DecisionAnswer | null)[];
}
