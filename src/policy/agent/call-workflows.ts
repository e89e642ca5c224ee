import { actionWorkflowId, approvalWorkflowId } from '../../contract/ids.ts';
import type { CodingState } from './record.ts';

/** Returns the workflows that the requests about an agent's calls may have. Earlier releases used approvals. */
export function listCallWorkflows(coding: CodingState | undefined): string[] {
  return (coding?.callRequests ?? []).flatMap((id) => [actionWorkflowId(id), approvalWorkflowId(id)]);
}
