/** The error of a call whose claim had no copy in Temporal. The next equal call looks for it, so retention keeps it. */
export const NOT_STARTED = 'Mandate could not reach its Temporal server, so the tool was not started.';
