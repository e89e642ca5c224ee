import type { ApprovalRequest } from '../../contract/approval/request.ts';
import type { ApproverList } from '../../contract/approval/terms.ts';
import type { DraftState } from '../dispatch/draft-state.ts';
import type { ApprovalState } from './state.ts';

/** The state of a request as plain JSON: the question to people and the action to execute. */
export interface RequestState {
  readonly requestId: string;
  readonly workflowId: string;
  readonly createdAtMs: number;
  /** Undefined until people are asked. */
  readonly question?: ApprovalQuestion;
  /** Undefined for a request without an action to execute. */
  readonly draft?: DraftState;
}

export type RequestIdentity = Pick<RequestState, 'requestId' | 'workflowId' | 'createdAtMs'>;

/** The description of a request, which does not affect how it is judged. */
export type Subject = Pick<
  ApprovalRequest,
  'title' | 'context' | 'priority' | 'risk' | 'run' | 'stage' | 'reminders' | 'channels'
>;

/** The question to people and its votes. */
export interface ApprovalQuestion {
  readonly subject: Subject;
  readonly approval: ApprovalState;
  /** The approvers and each escalation level before groups were resolved. Missing in requests of earlier versions. */
  readonly askedAs?: readonly ApproverList[];
  readonly remindedAtMs: number;
  readonly refused: number;
  /** Why the last refused decision did not count. */
  readonly lastRefusal?: string;
  /** The earlier request in which people rejected the same action, if that ended this one. */
  readonly rejectedIn?: string;
  /** Restricted effects of an edited action, which would be refused even after an approval. */
  readonly nonDelegable?: readonly string[];
}
