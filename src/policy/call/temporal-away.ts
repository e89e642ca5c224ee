/** The error by which earlier releases marked a claim that was given back. Retention keeps it. */
export const TEMPORAL_AWAY = 'Mandate could not reach its Temporal server, so the tool was not started.';
