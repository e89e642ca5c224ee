import type { VerdictReason } from '../../contract/call/grounds.ts';
import type { Platform } from '../../contract/platform.ts';
import type { ApprovalRequestInput } from '../../contract/approval/request.ts';
import type { ApproverSet } from '../../contract/approval/terms.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import type { OutdatedCause, Warning } from '../../contract/warning.ts';
import type { Remarks } from './remarks.ts';

/** What people are asked if a call needs them. Without `approvers`, the approval rules must name some. */
export type CallQuestion = Omit<ApprovalRequestInput, 'action' | 'approvers'> & {
  readonly approvers?: ApprovalRequestInput['approvers'];
  /** Set if several lines name approvers. `approvers` are then the people of all sets. */
  readonly sets?: ApproverSet[];
};

/**
 * What the action of a tool call stores beside the fields of any draft. Only Mandate writes it: no workflow takes it as
 * input. It is stored as JSON, so its fields keep their names.
 */
export interface CallState extends CallOrigin, CallJudgement, CallClaim, CallEnd {}

/** Who decides by the rules of a hook on another machine, which the server cannot read. */
export interface HookTerms {
  /** One entry for each set of approvers. */
  readonly terms: readonly Partial<ApproverSet>[];
  /** The default approvers of that machine's file. */
  readonly approvers?: readonly string[] | undefined;
  /** The platform of that machine. Missing in the requests of 0.3.0. */
  readonly platform?: Platform | undefined;
  /** Whether that machine has a copy of the server's rules. */
  readonly hasCopy?: boolean;
}

/**
 * What has become of the call that a model may have duplicated. `open`: it hasn't started. `outdated`: it has run, but
 * its result may no longer apply.
 */
export type EarlierCall = 'done' | 'running' | 'unknown' | 'open' | 'rejected' | 'outdated';

/** An execution whose result may no longer apply, so that people decide whether it happens again. */
export interface OutdatedRun {
  readonly id: string;
  /** The identity of the arguments that would run again. */
  readonly identity: string;
  readonly at: string;
  readonly cause: OutdatedCause;
}

export interface JoinedCall {
  readonly callId: string;
  /** Where its arguments differ from the requested ones, as when it asks for what an approver has edited them to. */
  readonly changes?: JsonObject | undefined;
}

/** Which call the action belongs to. */
interface CallOrigin {
  /** The digest that duplicate calls share. */
  readonly identity: string;
  /** The number of earlier actions with this identity. */
  readonly repetition: number;
  readonly sessionId: string;
  readonly folder: string;
  readonly callId: string;
  /** The ID of the call that has requested the action. A claim replaces `callId` with that of its own call. */
  readonly firstCallId?: string | undefined;
  /** Whether the result is stored. */
  readonly store: boolean;
  /** The approvers' changes in an earlier request, which the arguments of this action already contain. */
  readonly edits?: JsonObject | undefined;
  /** Set if reworded calls are compared: the tool's remarks, and the digest of the requested call without them. */
  readonly remarks?: Remarks | undefined;
  readonly gist?: string | undefined;
  /**
   * Set if the entrance knows which calls may be retries of each other. Reworded calls are then compared within that
   * group instead of the session, whatever their keys.
   */
  readonly retryGroup?: string | undefined;
  /** The action that has ended before it could run, and whose calls with `later` now wait for this one. */
  readonly replaces?: string | undefined;
  /** How often the call has failed temporarily, in this action and in those that it replaces. */
  readonly failedAttempts?: number | undefined;
  /** The sessions that have joined the action through its key without `later`, or have withdrawn from it (`false`). */
  readonly waiters?: Readonly<Record<string, JoinedCall | false>> | undefined;
}

/** What the rules said about the call. */
interface CallJudgement extends VerdictReason {
  readonly rule: string;
  /** The number of the line that decided. Built-in rules and defaults have none. */
  readonly line?: number | undefined;
  /** The numbers of all lines that have counted, if there are several. */
  readonly lines?: number[] | undefined;
  /** The digest of the rules file that decided. */
  readonly rulesVersion?: string | undefined;
  /**
   * Set if a hook's call acts in another project than that of its session: the digests of all rules files that have
   * judged it, by the folders of their projects.
   */
  readonly rulesVersions?: Readonly<Record<string, string>> | undefined;
  /** Set if the session of such a call has no rules of its own. */
  readonly isVisitor?: true | undefined;
  /**
   * The rules that have last changed the approvers of the open request. They judge its edits, but `show` stays that of
   * the first rules, so that an amount keeps its unit.
   */
  readonly followed?: Pick<CallJudgement, 'line' | 'rulesVersion' | 'rules'> | undefined;
  /** The tool's second name, whose lines restrict the call too. */
  readonly alias?: string | undefined;
  readonly hookTerms?: HookTerms | undefined;
  readonly question: CallQuestion;
  /** Why people decide even if a standing approval covers the call. */
  readonly concerns?: readonly Warning[] | undefined;
  /** Their sentences. */
  readonly concern?: string | undefined;
  /** Shown if the call needs approval for another reason. */
  readonly note?: Warning | undefined;
  /** The state of the call that this one may duplicate, when people were asked. */
  readonly earlier?: EarlierCall | undefined;
  /** Advice for the developer. */
  readonly warning?: string | undefined;
  /** The facts that the request shows, such as `order.total`. If one of them changes, people are asked again. */
  readonly shownFacts?: readonly string[] | undefined;
  /** The rules by which edits are judged, as JSON. */
  readonly rules?: string | undefined;
  /** Set with `rules` for the tool of an MCP server. */
  readonly serverTool?: ServerTool | undefined;
  /** The input schema of an MCP server's tool, if approvers may edit the call. */
  readonly inputSchema?: JsonObject | undefined;
  /** Set if the rules that an operator applies restrict the call, beside those of its folder. */
  readonly followsApplied?: true | undefined;
  /** The digest of the facts by which the call was last judged. The facts themselves are stored apart. */
  readonly contextDigest?: string | undefined;
  /** When a duplicate call was executed, if people decide about each repetition. */
  readonly doneAt?: string | undefined;
  readonly outdated?: OutdatedRun | undefined;
  /** Set if a call of the same tool was sent back in the session, so that this one is compared with its corrections. */
  readonly mayCorrect?: true | undefined;
  /** Set if approvers can allow the tool for the rest of the session. */
  readonly offersSession?: true | undefined;
}

/** What the claim writes. */
interface CallClaim {
  /** The digest of the attempt that has claimed the call. */
  readonly holder?: string | undefined;
  /** Set if the deciding line says that the call can be undone. */
  readonly isReversible?: true | undefined;
  /** Set if other calls of the tool wait while this one runs. */
  readonly hasTurn?: true | undefined;
  /** The identity of a call with the edited arguments: after an edit from 90 to 9, that of a call for 9. */
  readonly editedIdentity?: string | undefined;
  /** Set if the call must not be repeated. A unique index then keeps other actions from claiming the same arguments. */
  readonly isSole?: true | undefined;
  /** Set if a poller may wait for the action, and the agent's own call has claimed it. */
  readonly isClaimedByRepeat?: true | undefined;
  /** Set if a restore has lost an earlier claim of the action. Its holder cannot give this one back. */
  readonly hasLostClaim?: true;
  /** How often the holder has asked for its claim again, because an answer was lost. */
  readonly repeats?: number;
  /** One version of the action for each request of the holder whose answer `run` was never sent. */
  readonly unanswered?: readonly number[];
}

/** How an action ended without an execution. */
interface CallEnd {
  /** Read these two with `getCallStatus`, and write them with `STATUS_MARKS`. */
  readonly isWithdrawn?: true;
  readonly isInterrupted?: true;
  /**
   * Set if no other action continues the call of this one. `denied`: by a rule. `failed`: its agent has withdrawn it,
   * or has made the call anew with other facts.
   */
  readonly endedAs?: 'denied' | 'failed';
  /** Also set on a running action, which then gets no further attempt. */
  readonly isWithdrawnByAgent?: true;
  /** Set if a temporary failure has interrupted the action: when a call with `later` is tried again. */
  readonly retryAtMs?: number;
  /** The digest of the attempt whose model has read of the end. A later call with the same call id starts anew. */
  readonly toldTo?: string;
}
