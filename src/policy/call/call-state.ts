import type { ApprovalRequestInput } from '../../contract/approval/request.ts';
import type { ServerTool } from '../../contract/mcp.ts';

/** What people are asked if a call needs them. Without `approvers`, the approval rules must name some. */
export type CallQuestion = Omit<ApprovalRequestInput, 'action' | 'approvers'> & {
  readonly approvers?: ApprovalRequestInput['approvers'];
};

/** The part of a draft that its caller executes. Only Mandate writes it: no workflow takes it as input. */
export interface CallState {
  /** The digest that equal calls share. */
  readonly identity: string;
  /** The number of earlier actions with this identity. */
  readonly repetition: number;
  readonly sessionId: string;
  readonly folder: string;
  readonly callId: string;
  /** Whether the result is stored. */
  readonly store: boolean;
  readonly rule: string;
  readonly because: string;
  readonly question: CallQuestion;
  /** Why people decide even if a standing approval covers the call. */
  readonly concern?: string;
  /** The rules by which edits are judged, as JSON. */
  readonly rules?: string;
  /** Set with `rules` for the tool of an MCP server. */
  readonly serverTool?: ServerTool;
  /** The digest of the attempt that has claimed the call. */
  readonly holder?: string;
  /** Set once the holder has asked for its claim a second time. */
  readonly isRepeated?: true;
}
