import type { ApprovalRequestInput, ApprovalResult } from './approval/request.ts';
import type { DispatchOutcome, DispatchRequest } from './dispatch/dispatch.ts';
import type { AnyRunRequest, RunContinuation, RunReport } from './run/run.ts';
import type { NamedStart } from './run/named-pipeline.ts';

// These types are for callers. The workflows themselves take `unknown`, because any client can send any input.

/** An input with a proof doesn't have to name its requester. */
type Signable<Input> = Input | (Omit<Input, 'requester'> & { requester?: string; requesterProof: string });

/** Use it as `client.workflow.start<GovernedRunWorkflow>('governedRun', options)`. */
export type GovernedRunWorkflow = (
  input: Signable<AnyRunRequest> | Signable<RunContinuation> | Signable<NamedStart>,
) => Promise<RunReport>;
export type ApprovalWorkflow = (input: Signable<ApprovalRequestInput>) => Promise<ApprovalResult>;
export type ActionWorkflow = (input: Signable<DispatchRequest>) => Promise<DispatchOutcome>;
