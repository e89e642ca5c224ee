import type { GovernOptions } from '../options.ts';

/** How a call with `later` has ended. After `unknown`, its settlement follows as `done` or `failed`. */
export interface LaterOutcome {
  /** The same if this outcome is delivered again. */
  readonly id: string;
  readonly status: 'done' | 'rejected' | 'expired' | 'denied' | 'failed' | 'unknown';
  readonly actionId: string;
  /** The ID that the caller was given. `actionId` differs from it after a temporary failure or a new request. */
  readonly firstActionId?: string;
  readonly session: string;
  readonly tool: string;
  /** The framework's id of the call that had to wait. */
  readonly callId: string;
  /** The model's arguments. Missing if retention has removed them. */
  readonly input?: Readonly<Record<string, unknown>>;
  /** The arguments that approvers changed. */
  readonly edits?: Readonly<Record<string, unknown>>;
  /**
   * Names the call and says how it ended, for the conversation. It quotes the result as the model would have read it
   * after a direct call, but never an error that the tool has thrown.
   */
  readonly message: string;
  /** With `done`, if the result is stored, or if this pass has executed the call. */
  readonly result?: unknown;
  /** With `failed` and `unknown`: the error of the execution. */
  readonly error?: string;
  /** With `failed`: set if the call was withdrawn. */
  readonly isWithdrawn?: true;
  /** With `rejected`: what an approver wants changed, if the agent should make a corrected call. */
  readonly requestedChanges?: string;
}

export interface RunApprovedOptions extends Pick<GovernOptions, 'url' | 'agentKey' | 'retrySeconds'> {
  /** A governed tool, a record or list of them, or a function of the session that returns them. */
  readonly tools: ((session: string) => object | undefined | PromiseLike<object | undefined>) | object;
  /** Gets each outcome at least once. If it throws, the next pass delivers the outcome again. */
  readonly onOutcome: (outcome: LaterOutcome) => unknown;
  /** Returns the framework's context of a session, for the tool and for the options `session` and `context`. */
  readonly runtime?: ((session: string) => unknown) | undefined;
  /** How long other pollers stay away from a call, and how long each of the functions above may take. Default: 60. */
  readonly leaseSeconds?: number | undefined;
  /** Ends the pass before its next call. */
  readonly signal?: AbortSignal | undefined;
}

/** A call that stays due, because it could not run or its outcome could not be delivered. */
export interface DueError {
  readonly session: string;
  readonly tool: string;
  readonly actionId: string;
  readonly error: unknown;
}

export interface PassResult {
  readonly delivered: LaterOutcome[];
  readonly errors: DueError[];
}
