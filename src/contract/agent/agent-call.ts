/** The kind that earlier releases gave a request about one call of a coding agent. It is a `tool_call` now. */
export const AGENT_CALL_KIND = 'agent_call';

/**
 * The editable member of a hook call's payload that says how long an approval lasts: {@link ONE_CALL}, or the id of the session
 * that may repeat the call until it ends. The context of the request has the session's id as `session`.
 */
export const ALLOWED_FOR = 'allowed_for';
export const ONE_CALL = 'this call';

/** How long a rejection, or the approval of one call, applies to duplicate calls of a hook. */
export const DECISION_VALID_MS = 24 * 3600 * 1_000;

/** What people are told when a call starts to wait for them. */
export interface WaitingNotice {
  /** Who waits, and in which repository. */
  readonly heading: string;
  /** The call, in one line. */
  readonly call: string;
  /** The page of the request. */
  readonly link: string;
}
