import type { ApprovalRequestInput } from '../../../contract/approval/request.ts';
import type { RuleDecision } from '../../coding-judge/hook/decide.ts';
import type { HookCall } from '../../coding-judge/hook/message.ts';
import type { LoadedRules } from '../../../judge/loaded-rules.ts';

/** What a task needs from the gate of tool calls, which is a layer above the activities. */
export interface TaskGate {
  /** Returns whether a call must pass the gate. */
  isNeeded(call: HookCall, decision: RuleDecision): boolean;
  /** Returns the refusal of all further calls, if the task's run has ended. Waits while Temporal is unreachable. */
  checkRun(runId: string, signal: AbortSignal): Promise<string | undefined>;
  /** Asks people about a call that `rules` have decided. Returns `waiting` if they take too long. */
  ask(
    asked: {
      readonly runId: string;
      readonly call: HookCall;
      readonly decision: RuleDecision;
      readonly rules: LoadedRules;
    },
    terms: QuestionTerms,
    signal: AbortSignal,
  ): Promise<AskedCallAnswer>;
}

export interface QuestionTerms {
  /** Who decides if the rules name nobody. */
  readonly approvers: ApprovalRequestInput['approvers'];
  /** How long the call waits for the decision. The request stays open afterwards. */
  readonly waitSeconds: number;
  /** Further fields of the request. With `run`, a decision applies only to calls of that run. */
  readonly request?: Partial<Omit<ApprovalRequestInput, 'action' | 'approvers' | 'digest' | 'editable' | 'title'>>;
  /** Called when the call starts to wait for people. */
  readonly onWaiting?: ((requestId: string) => void | Promise<void>) | undefined;
}

/** The model reads `reason`. After `waiting`, the same call finds its request again. */
export type AskedCallAnswer =
  | { readonly verdict: 'allow' }
  | { readonly verdict: 'deny'; readonly reason: string }
  | { readonly verdict: 'waiting'; readonly requestId: string; readonly reason: string };
