/** The user for agents' programs, if it differs from the worker's. */
export interface AgentUser {
  readonly uid: number;
  readonly gid: number;
}
