// What the workflow and the activities tell each other. Histories contain these names, so they never change.

export const CALL_HEADER = 'mandate-call';
export const FAILURE_PREFIX = 'Mandate.';
export const WAITING_FAILURE = 'Mandate.waiting';
export const WAIT_SUFFIX = '.mandateWait';
export const WITHDRAW_SUFFIX = '.mandateWithdraw';

/** Starts the ID of an activity that Mandate's executor runs for an activity kind. */
export const ACTION_ID_PREFIX = 'mandate-action/';
/** Tells the executor that the plugin never called the activity. */
export const NOT_STARTED_FAILURE = 'Mandate.notStarted';

export interface CallHeader {
  readonly callId: string;
  /** Whether the workflow waits after a `WAITING_FAILURE`, and then schedules the activity again. */
  readonly canWait: boolean;
}

/** The details of a `WAITING_FAILURE`. */
export interface WaitOrder {
  readonly callId: string;
  readonly maxPollSeconds: number;
}
