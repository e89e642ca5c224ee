/** The error of a claim that was given back. Verification finds it in stored entries, so it must never be reworded. */
export const UNSTARTED = 'The tool was not started, because its caller did not get the permission in time.';
