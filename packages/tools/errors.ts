import { shareClass } from './copies.ts';
import type { GovernOptions } from './options.ts';
import { evaluate, tryTo } from './values.ts';

/** Why a call has no result. `done` means that it was executed earlier, and that its result is not stored. */
export type CallStatus =
  | 'waiting'
  | 'denied'
  | 'rejected'
  | 'stopped'
  | 'conflict'
  | 'failed'
  | 'unknown'
  | 'done'
  | 'invalid'
  | 'unreachable';

/** A governed call has no result. The message is written for the model. */
export class CallError extends Error {
  override readonly name = 'CallError';
  readonly status: CallStatus;
  /** The id of the action and of its request. */
  readonly actionId: string | undefined;
  /** Set if the message quotes an error of the tool, from this call or an equal one. An application may hide those. */
  readonly isToolError: boolean;

  constructor(status: CallStatus, message: string, actionId?: string, cause?: unknown, isToolError = false) {
    super(message, cause === undefined ? {} : { cause });
    this.status = status;
    this.actionId = actionId;
    this.isToolError = isToolError;
  }
}

/** A tool throws this if it certainly had no effect. After any other error, the outcome is unknown. */
export class NothingHappened extends Error {
  override readonly name = 'NothingHappened';
}

shareClass('CallError', CallError);
shareClass('NothingHappened', NothingHappened);

export function invalid(reason: string): CallError {
  return new CallError('invalid', reason.startsWith('Not executed') ? reason : `Not executed: ${reason}`);
}

export function hadNoEffect({ nothingHappened }: GovernOptions, error: unknown): boolean {
  // Only `true` counts: a promise, or the error that a class returns when it is called, would permit a repetition.
  if (tryTo(() => evaluate(nothingHappened, error)) === true) return true;
  // The class may be that of an older copy of this code, which has no mark.
  return error instanceof NothingHappened || (error instanceof Error && error.name === 'NothingHappened');
}

/** The address or the agent key is wrong. Unlike wrong arguments, this can be corrected for the same call. */
export class AccessError extends CallError {
  constructor(reason: string) {
    super('invalid', invalid(reason).message);
  }
}

export class TooOldError extends CallError {
  readonly feature: string;

  constructor(feature: string) {
    super('invalid', `Not executed: this Mandate is too old for ${feature}. Tell the user to upgrade it.`);
    this.feature = feature;
  }
}

/** A call with `later` waits. `runApproved` executes it, so its caller must not retry. */
export class LaterError extends CallError {
  constructor(message: string, actionId: string) {
    super('waiting', message, actionId);
  }
}
