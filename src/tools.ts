/**
 * Puts the tools of an agent under Mandate: each call is judged by the rules, approved if they require it, and executed
 * once. It imports no package, so that a copy of its bundle works anywhere.
 */
export { CallError, NothingHappened, type CallStatus } from './tools/errors.ts';
export { getActionId, govern } from './tools/govern.ts';
export { toolApproval } from './tools/hosts/ai-sdk.ts';
export { pauseHook } from './tools/hosts/claude.ts';
export type { ContextCall, GovernOptions } from './tools/options.ts';
export { mustWait, runCall, type CallResult, type ModelCall } from './tools/own-host.ts';
export { flushReports } from './tools/reports.ts';
export type { CallOptions, Governed, ToolContext } from './tools/tool-types.ts';
