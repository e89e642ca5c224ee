import { z } from 'zod';
import { readRequestedChanges } from '../agent/rounds.ts';
import { Action } from '../action.ts';
import { Digest } from '../canonical.ts';
import { createSecondsSchema } from '../seconds-schema.ts';
import { JsonObject } from '../json.ts';
import { Line, Text } from '../text.ts';
import { GroupName, KnownId } from './principal.ts';

export const OnTimeout = z.enum(['reject', 'approve', 'suspend', 'escalate', 'cancelRun']);
export type OnTimeout = z.infer<typeof OnTimeout>;

/** `pending` and `suspended` (overdue but open) are followed by the five final states. */
export const ApprovalStatus = z.enum([
  'pending',
  'suspended',
  'approved',
  'rejected',
  'expired',
  'cancelled',
  'superseded',
]);
export type ApprovalStatus = z.infer<typeof ApprovalStatus>;

export const Refusal = z.enum([
  'AlreadyDecided',
  'TooLate',
  'NotAnApprover',
  'SelfApproval',
  'DigestMismatch',
  'AlreadyVoted',
  'Frozen',
  'Invalid',
]);
export type Refusal = z.infer<typeof Refusal>;

export const Verdict = z.enum(['approve', 'reject']);
export type Verdict = z.infer<typeof Verdict>;

const Name = Line.regex(/\S/, 'a name must not be blank');

// A hundred years. Longer times are mistakes and would exceed the range of a date.
const MAX_SECONDS = 3_153_600_000;
const Seconds = createSecondsSchema(1, MAX_SECONDS);

/** A person and the groups that this person may represent. */
export const Approver = z.strictObject({ id: Name, groups: z.array(Name).default([]) });
export type Approver = z.infer<typeof Approver>;

/** More approvers than this could not be held accountable. */
export const MAX_APPROVERS = 200;
const TOO_MANY = `a list of approvers must have at most ${MAX_APPROVERS} entries`;

/** A group in the database. Each of its members may represent it. */
export const ApproverGroup = z.strictObject({ group: GroupName }).meta({ id: 'AskedGroup' });
export type ApproverGroup = z.infer<typeof ApproverGroup>;

const A_PERSON_OR_GROUP = 'a person or group must have the form { id: PERSON } or { group: GROUP }';

/** Operators and approval rules refer to people and groups in the database. */
export const KnownPersonOrGroup = z.union([z.strictObject({ id: KnownId }), ApproverGroup], A_PERSON_OR_GROUP);

export const ApproverList = z
  .array(z.union([Approver, ApproverGroup], A_PERSON_OR_GROUP))
  .min(1, 'a list of approvers must name at least one person or group')
  .max(MAX_APPROVERS, TOO_MANY)
  .meta({ id: 'Asked' });
export type ApproverList = z.infer<typeof ApproverList>;

/** People of whom a number must approve, whoever else does. */
export const ApproverSet = z.strictObject({
  approvers: z.array(z.union([z.strictObject({ id: Name }), ApproverGroup], A_PERSON_OR_GROUP)),
  quorum: z.int().min(1),
});
export type ApproverSet = z.infer<typeof ApproverSet>;

const A_FRACTION = 'a reminder must be a fraction of the time until the deadline, between 0 and 1';

/** When to remind approvers who have not decided, as fractions of the time until the deadline. */
export const Reminders = z
  .array(z.number(A_FRACTION).gt(0, A_FRACTION).lt(1, A_FRACTION))
  .max(10, 'a request must have at most 10 reminders')
  .prefault([0.5, 0.9]);

/** How many different people must approve, in total or per group. A `z.record` would drop a group named `__proto__`. */
export const Quorum = z.custom<number | Readonly<Record<string, number>>>(
  isQuorum,
  'the quorum must be a positive integer, or one per group, as in {legal: 1, finance: 2}',
);
export type Quorum = z.infer<typeof Quorum>;

export const ApprovalRule = z.strictObject({
  quorum: Quorum.default(1),
  /** One rejection ends the request, unless `majority` is set. */
  veto: z.boolean().default(true),
  /** Also requires more than half of the people who may decide. */
  majority: z.boolean().default(false),
  requesterMayDecide: z.boolean().default(false),
  /** Approvals need a reason, as rejections always do. */
  needsReason: z.boolean().default(false),
});
export type ApprovalRule = z.infer<typeof ApprovalRule>;

/** More approvers, who are asked after a delay. */
export const EscalationLevel = z.strictObject({
  /** Seconds after the previous level, or after the request was made. */
  afterSeconds: Seconds,
  to: z.array(Approver).min(1, 'a level must name at least one approver'),
  /** Restarts `timeoutSeconds` when this level is reached. */
  restartsClock: z.boolean().default(false),
});
export type EscalationLevel = z.infer<typeof EscalationLevel>;

export const EscalationLevelInput = z
  .strictObject({ ...EscalationLevel.shape, to: ApproverList })
  .meta({ id: 'AskedLevel' });
export type EscalationLevelInput = z.infer<typeof EscalationLevelInput>;

/** Time that approvers have by default, in seconds. */
export const APPROVAL_TIMEOUT_SECONDS = 86_400;

/** The rules by which decisions about a request are judged. */
export const ApprovalTerms = z
  .strictObject({
    requester: Name,
    /** Others who count as the requester, such as the author of a pull request, or the requester of a continued run. */
    authors: z.array(Name).exactOptional(),
    actingAgent: Name.exactOptional(),
    approvers: z.array(Approver).min(1, 'a request must name at least one approver'),
    rule: ApprovalRule.prefault({}),
    /** Set for a call that needs the approvers of several lines. Each set must reach its quorum. */
    sets: z.array(ApproverSet).exactOptional(),
    timeoutSeconds: Seconds.default(APPROVAL_TIMEOUT_SECONDS),
    onTimeout: OnTimeout.default('reject'),
    irreversible: z.boolean().default(false),
    /** Top-level fields of the payload that an approver may change. */
    editable: z.array(Text).default([]),
    escalation: z.array(EscalationLevel).max(5, 'an escalation must have at most 5 levels').default([]),
    action: Action,
    digest: Digest,
  })
  .superRefine((terms, context) => {
    if (terms.rule.majority && typeof terms.rule.quorum !== 'number') {
      context.addIssue({
        code: 'custom',
        path: ['rule', 'majority'],
        message: 'majority must be false, because the quorum is set per group',
      });
    }
    if (terms.onTimeout === 'escalate' && terms.escalation.length === 0) {
      context.addIssue({
        code: 'custom',
        path: ['escalation'],
        message: 'the escalation must have at least one level, because onTimeout is escalate',
      });
    }
  });
export type ApprovalTerms = z.infer<typeof ApprovalTerms>;

export const Edits = JsonObject;
export type Edits = z.infer<typeof Edits>;

const DigestSeen = z.custom<Digest>(
  (value) => Digest.safeParse(value).success,
  'a decision must contain the digest that the approver saw (sha256: and 64 lower-case hex digits), ' +
    'unless the action was never edited; show the current version and its digest with: mandate inbox REQUEST',
);

/** The request's `newDuplicates` that the approver has been warned of. */
export const Despite = z.array(Name);

/** One person's verified decision. It applies only to the digest that the person saw. */
export const Decision = z
  .strictObject({
    decisionId: Name,
    by: Name,
    verdict: Verdict,
    reason: Text.exactOptional(),
    digest: DigestSeen,
    group: Name.exactOptional(),
    edits: Edits.exactOptional(),
    despite: Despite.exactOptional(),
  })
  .superRefine((decision, context) => {
    if (decision.verdict !== 'reject') return;
    if (!/\S/.test(decision.reason ?? '')) {
      context.addIssue({
        code: 'custom',
        path: ['reason'],
        message: 'a rejection needs a reason',
      });
    }
    if (decision.edits !== undefined && !onlyUnticks(decision.edits, decision.reason)) {
      context.addIssue({
        code: 'custom',
        path: ['edits'],
        message: 'a rejection cannot edit the action; leave out the edits',
      });
    }
  });
export type Decision = z.infer<typeof Decision>;

/** A request for changes may untick a plan's steps, which then stay unticked in its revision. */
function onlyUnticks(edits: object, reason = ''): boolean {
  return Object.keys(edits).join() === 'skip' && readRequestedChanges(reason) !== undefined;
}

function isQuorum(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return isPositiveInteger(value);
  const places = Object.values(value);
  return !Array.isArray(value) && places.length > 0 && places.every(isPositiveInteger);
}

function isPositiveInteger(value: unknown): boolean {
  return Number.isSafeInteger(value) && Number(value) >= 1;
}
