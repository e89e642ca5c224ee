/**
 * Puts the tools of an agent under Mandate: each call is judged by the rules, approved if they require it, and executed
 * once. It imports no package, so that a copy of its bundle works anywhere.
 */
export { CallError, NothingHappened, type CallStatus } from './errors.ts';
export { getActionId, govern } from './govern.ts';
export { toolApproval } from './hosts/ai-sdk.ts';
export { pauseHook } from './hosts/claude.ts';
export { runApproved } from './later/run-approved.ts';
export type { DueError, LaterOutcome, PassResult, RunApprovedOptions } from './later/types.ts';
export type { ContextCall, GovernOptions } from './options.ts';
export { mustWait, runCall, type CallResult, type ModelCall } from './own-host.ts';
export { flushReports } from './reports.ts';
export type { CallOptions, Governed, ToolContext } from './tool-types.ts';
export {
  listWaiting,
  withdraw,
  type ListWaitingOptions,
  type SessionCall,
  type WaitingCall,
  type WithdrawOptions,
  type WithdrawResult,
} from './waiting-calls.ts';
