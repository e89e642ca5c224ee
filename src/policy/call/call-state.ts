import type { ApprovalRequestInput } from '../../contract/approval/request.ts';
import type { JsonObject } from '../../contract/json.ts';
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
  /** The number of the line that decided. Built-in rules and defaults have none. */
  readonly line?: number | undefined;
  /** The digest of the rules file that decided. */
  readonly rulesVersion?: string | undefined;
  readonly because: string;
  readonly question: CallQuestion;
  /** Why people decide even if a standing approval covers the call. */
  readonly concern?: string | undefined;
  /** The rules by which edits are judged, as JSON. */
  readonly rules?: string | undefined;
  /** Set with `rules` for the tool of an MCP server. */
  readonly serverTool?: ServerTool | undefined;
  /** Set if the rules that an operator applies restrict the call, beside those of its folder. */
  readonly followsApplied?: true | undefined;
  /** The digest of the facts by which the call was last judged. The facts themselves are stored apart. */
  readonly contextDigest?: string | undefined;
  /** The approvers' changes in an earlier request, which the arguments of this action already contain. */
  readonly edits?: JsonObject | undefined;
  /** When an equal call was executed, if people decide about each repetition. */
  readonly doneAt?: string | undefined;
  /** Set if approvers can allow the tool for the rest of the session. */
  readonly offersSession?: true | undefined;
  /** Set by the claim if the deciding line says that the call can be undone. */
  readonly isReversible?: true | undefined;
  /** Set by the claim of changed arguments: the digest that calls with these arguments share. */
  readonly editedIdentity?: string | undefined;
  /** Set by the claim if no other action may execute the same arguments. */
  readonly isSole?: true | undefined;
  /** The digest of the attempt that has learned that the action ended without a claim. */
  readonly toldTo?: string;
  /** The digest of the attempt that has claimed the call. */
  readonly holder?: string | undefined;
  /** How often the holder has asked for its claim again. */
  readonly repeats?: number;
  /** The versions written for those of the holder's requests whose answer was never sent. */
  readonly unanswered?: readonly number[];
  /** Set with `isWithdrawn` if an outage has ended the action. Its successor gets its approval. */
  readonly isInterrupted?: true;
  /** Set if a change of the rules or an outage has ended the action. It answers no call, so that an equal one is judged anew. */
  readonly isWithdrawn?: true;
}
