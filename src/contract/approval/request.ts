import { z } from 'zod';
import { Action } from '../action.ts';
import { CodedReason } from '../call/grounds.ts';
import type { Adjustments } from '../dispatch/adjustments.ts';
import { JsonObject, JsonValue } from '../json.ts';
import { ChannelName, Priority } from '../notification.ts';
import { Review } from '../run/evidence.ts';
import { DecisionRecord } from '../run/run.ts';
import { Line, PrincipalId, Title } from '../text.ts';
import {
  ApprovalStatus,
  ApprovalTerms,
  ApproverList,
  EscalationLevelInput,
  Refusal,
  Reminders,
  type Approver,
  type EscalationLevel,
} from './terms.ts';

// Mandate writes these fields itself, so requesters cannot set them.
const RESERVED_FIELDS = ['concern', 'found', 'nonDelegable', 'summary', 'titledBy'];

// Only the lines of a rules file give a request several sets of approvers.
const { sets: _sets, ...REQUESTED_TERMS } = ApprovalTerms.shape;

/**
 * Input of the workflow `approval`: the exact action, its approvers, the deadline and what happens on timeout. Any
 * program may start one; the request id is the workflow id without `approval/`.
 */
export const ApprovalRequest = z.strictObject({
  ...REQUESTED_TERMS,
  digest: ApprovalTerms.shape.digest.optional(),
  /** People, and groups that are resolved to their current members. */
  approvers: ApproverList,
  escalation: z.array(EscalationLevelInput).max(5, 'an escalation must have at most 5 levels').default([]),
  reminders: Reminders,
  /** Notification channels. Default: the routes configured for its classes and priority. */
  channels: z.array(ChannelName).max(10).optional(),
  title: Title,
  context: JsonObject.refine(
    (context) => !RESERVED_FIELDS.some((word) => Object.hasOwn(context, word)),
    `the context must not contain ${RESERVED_FIELDS.join(', ')}, because Mandate sets these fields itself`,
  ).default({}),
  priority: Priority.default('P1'),
  risk: Title.optional(),
  run: Line.min(1).max(500).optional(),
  stage: Line.min(1).max(200).optional(),
});
export type ApprovalRequest = z.infer<typeof ApprovalRequest>;
export type ApprovalRequestInput = z.input<typeof ApprovalRequest>;

/** The approvers of a request after its groups were resolved, or the reason why it is invalid. */
export type PreparedRequest =
  | { readonly ok: true; readonly approvers: Approver[]; readonly escalation: EscalationLevel[] }
  | { readonly ok: false; readonly message: string };

/** Whether an edited action would be admitted. Approvers are warned before they approve one that would be refused. */
export type EditAdmission =
  | {
      readonly ok: true;
      readonly nonDelegable: readonly string[];
      readonly adjustments?: Adjustments | undefined;
      /** Set if the rules have judged the action. */
      readonly converted?: JsonObject;
      /** The payload's fields that Mandate changes along with the edit. */
      readonly derived?: JsonObject;
    }
  | { readonly ok: false; readonly reason: string; readonly cause?: CodedReason };

const Strings = z.array(z.string()).readonly();

const CallFacts = z.object({ context: JsonObject, read: Strings, time: z.string() });

/** The facts that the request of a call showed when a person decided. */
const SeenFacts = CallFacts.extend({ by: z.string() });
export type SeenFacts = z.infer<typeof SeenFacts>;

/** A fact whose change has made a call ask. A missing value is omitted. */
const FactChange = z.object({ path: z.string(), before: JsonValue.exactOptional(), after: JsonValue.exactOptional() });
export type FactChange = z.infer<typeof FactChange>;

/** How a request ended: the result of its workflow. */
export const ApprovalResult = z.object({
  requestId: z.string(),
  status: ApprovalStatus,
  /** The `onTimeout` option that was applied, if `status` is `expired`. */
  default: z.string().exactOptional(),
  action: Action,
  digest: z.string(),
  digests: Strings,
  decisions: z.array(DecisionRecord).readonly(),
  endedAt: z.string(),
  /** Set if nobody was asked, because the rules allowed every step of an exact plan. */
  allowedBy: z.literal('rules').exactOptional(),
});
export type ApprovalResult = Readonly<z.infer<typeof ApprovalResult>>;

/** A request as the inbox shows it. Times are ISO 8601 in UTC. */
export const InboxItem = z.object({
  requestId: z.string(),
  /** The workflow that receives its decisions as signals `approve` and `reject`. */
  workflowId: z.string(),
  runId: z.string().exactOptional(),
  stage: z.string().exactOptional(),
  title: z.string(),
  kind: z.string(),
  action: Action,
  context: JsonObject,
  digest: z.string(),
  /** The digest of the original action, followed by one per edit. */
  digests: Strings,
  /** The fields or paths of the payload that an approver may change. */
  editable: Strings,
  priority: z.string(),
  risk: z.string().exactOptional(),
  irreversible: z.boolean(),
  requester: z.string(),
  approvers: Strings,
  level: z.number(),
  /** Approvers who may not decide: the acting agent, and the requester unless the rule allows it. */
  barred: Strings,
  groups: Strings,
  createdAt: z.string(),
  deadline: z.string(),
  /** What happens on timeout. `escalate` becomes `reject` after the last level. */
  onTimeout: z.string(),
  needs: JsonObject,
  votes: z.array(DecisionRecord).readonly(),
  /** Why the latest refused decision does not count. Senders of signals receive no other answer. */
  lastRefusal: z.string().exactOptional(),
  /** Says why the request was withdrawn: by its agent, or because the approval rules have changed. */
  withdrawal: z.string().exactOptional(),
  /** The kind of the first warning with which approvers were asked, such as `possible_duplicate`. */
  warningCode: z.string().exactOptional(),
  /**
   * The possible duplicates of an open call that were approved after its approvers were asked. Once you have shown the
   * warning, pass them in the decision's `despite`. Otherwise the call needs approval again.
   */
  newDuplicates: z.array(z.string()).exactOptional(),
  status: ApprovalStatus,
  /**
   * The `onTimeout` option that was applied, if `status` is `expired`. With `approve`, the action was approved
   * without a decision.
   */
  default: z.string().exactOptional(),
  overdue: z.boolean(),
  /** Approvers who could not be notified, with the reason. Absent if all were. */
  undelivered: z.string().exactOptional(),
  /** Checks, cost and denied calls of the agents whose work is decided. Absent in lists. */
  review: Review.exactOptional(),
  /** Set if the run's agent gets the reasons of approvals too, and not only those of rejections. */
  sharesComments: z.boolean().exactOptional(),
  /** Set for an agent's question. The reason of a vote to approve is the answer, and approves no action. */
  isQuestion: z.literal(true).exactOptional(),
  /** Set if nobody was asked, because the rules allowed every step of an exact plan. */
  allowedBy: z.literal('rules').exactOptional(),
  /** Whether an open call, action or plan can be sent back with the reason `Request changes: ...`. Absent in lists. */
  mayRequestChanges: z.boolean().exactOptional(),
  /** Set if the rules file's approvers are asked about an action that Mandate executes. */
  isRuled: z.literal(true).exactOptional(),
  /** With `isRuled`: the fields that the kind's schemas add or change, as the rules read them. Absent in lists. */
  converted: JsonObject.exactOptional(),
  /** Why a tool call asks, in a sentence. Absent in lists, and if `context.because` says it all. */
  explanation: z.string().exactOptional(),
  /** The arguments of a tool call that count the smallest unit of a currency, such as `amount`. Absent in lists. */
  inCents: Strings.exactOptional(),
  /** The latest `context` of a tool call, and the paths in it that the tool's lines read. Absent in lists. */
  facts: CallFacts.extend({
    seen: z.array(SeenFacts).readonly().exactOptional(),
    changes: z.array(FactChange).readonly().exactOptional(),
  }).exactOptional(),
});
export type InboxItem = Readonly<z.infer<typeof InboxItem>>;

const InvalidDecisionCode = z.enum([
  'reason_missing',
  'comment_too_long',
  'not_in_group',
  'group_missing',
  'edit_not_permitted',
]);
export type InvalidDecisionCode = z.infer<typeof InvalidDecisionCode>;

/** The answer to the update `decide`, also kept for signals. */
export const DecisionAnswer = z.object({
  outcome: z.enum(['accepted', ...Refusal.options]),
  status: ApprovalStatus,
  /** True if the same decision was accepted before. */
  duplicate: z.boolean().exactOptional(),
  /** Set if the approved action may have happened before a restore, and waits until an operator reconciles it. */
  isHeld: z.literal(true).exactOptional(),
  /** One line: why the decision was refused and what to do. */
  message: z.string().exactOptional(),
  /** With `Invalid`: what is wrong, unless only a program can make that mistake. Later versions may add codes. */
  code: InvalidDecisionCode.exactOptional(),
  /** With `Invalid`: why the edited action isn't allowed. */
  refusedEdit: CodedReason.exactOptional(),
  deadline: z.string().exactOptional(),
  /** The `onTimeout` option that was applied, if the request has expired. */
  default: z.string().exactOptional(),
  /** Set if the request is an agent's question. */
  isQuestion: z.literal(true).exactOptional(),
});
export type DecisionAnswer = Readonly<z.infer<typeof DecisionAnswer>>;

/** Withdraws a request because another one replaces it. */
export const Supersession = z.strictObject({
  by: PrincipalId,
  requestId: z.string().min(1).max(200),
});
export type Supersession = z.infer<typeof Supersession>;
