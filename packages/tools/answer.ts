import type { Fields } from './values.ts';

// What Mandate answers to a call. Each `message` is written for the model.

interface Action {
  /** The id of the action and of its request. */
  readonly id: string;
  /** The arguments that approvers changed. */
  readonly edits?: Fields;
  /** Advice for the developer. */
  readonly warning?: string;
}

/** This attempt has claimed the action, and must execute it or give it back. */
export interface RunAnswer extends Action {
  readonly status: 'run';
  readonly startWithinMs: number;
  readonly reversible?: true;
}

/** The action can be claimed, with fresh facts. */
interface ReadyAnswer extends Action {
  readonly status: 'ready';
  readonly message?: never;
}

export interface WaitingAnswer extends Action {
  readonly status: 'waiting';
  readonly message: string;
  /** `limit` includes a pause, and `call` is a duplicate call that is being executed. */
  readonly waitsFor: 'person' | 'limit' | 'call';
}

export interface DoneAnswer extends Action {
  readonly status: 'done';
  /** Missing if it was not stored. `message` then says so. */
  readonly result?: unknown;
  readonly message?: string;
  readonly at: string;
  /** Whether it was executed under this call id. */
  readonly isReplay: boolean;
  /** Tells the model that a later call may have replaced the result. */
  readonly note?: string;
}

interface UnknownAnswer extends Action {
  readonly status: 'unknown';
  readonly message: string;
}

export interface Refusal {
  readonly status: 'denied' | 'rejected' | 'failed' | 'stopped' | 'conflict';
  readonly id?: string;
  readonly message: string;
  /** The error of an earlier execution, which `message` quotes. */
  readonly error?: string;
  readonly requestedChanges?: string;
  /** Added by this client: why the look-up of the context has failed. */
  readonly cause?: unknown;
  readonly edits?: never;
  readonly warning?: string;
}

export type Answer = RunAnswer | ReadyAnswer | WaitingAnswer | DoneAnswer | UnknownAnswer | Refusal;

/** The answers to a request without an attempt, which claims nothing. */
export type Unclaimed = Exclude<Answer, RunAnswer>;

/** The answers after which a call stops asking. */
export type LastAnswer = Exclude<Answer, ReadyAnswer>;
