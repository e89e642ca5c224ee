import { z } from 'zod';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { isWellFormedUnicode } from '../canonical.ts';
import { JsonObject, JsonValue } from '../json.ts';
import { Line } from '../text.ts';

/** The kind of the actions that their callers execute. */
export const TOOL_CALL = 'tool_call';

/** The largest call, in bytes of JSON. People must be able to read it. */
export const MAX_CALL_BYTES = 250_000;

/** The largest report of an outcome, in bytes of JSON. */
export const MAX_REPORT_BYTES = 16 * 1_024 * 1_024;

/** The largest `context`, in bytes of JSON. It does not count towards the size of its call. */
export const MAX_CONTEXT_BYTES = 32_768;

/** The largest `hints`, in bytes of JSON. */
const MAX_HINTS_BYTES = 2_000;

const Attempt = Line.min(16).max(100);

export const GivenFacts = JsonObject.refine(
  (context) => countJsonBytes(context) <= MAX_CONTEXT_BYTES,
  `must have at most ${MAX_CONTEXT_BYTES} bytes of JSON; pass only the facts that rules and approvers need`,
);

/**
 * A call of a tool. Agent, session, tool and input identify its action.
 *
 * A claim rests on a fresh `context`, so a caller that has one follows these steps:
 * 1. Look the context up for `input` with the `edits` of the last answer. Send `context`, these `edits` and `attempt`.
 * 2. After `waiting`, ask without `attempt` and with `waitSeconds`. These requests can repeat the last context.
 * 3. After `ready`, continue at 1. A request that has waited, or whose `edits` are not the approvers', gets `ready`
 *    in place of a claim.
 */
export const ToolCall = z.strictObject({
  /** The conversation or job. Duplicate calls of one session are one action. */
  session: Line.min(1).max(200),
  tool: Line.min(1).max(200),
  /** The name that the model used, if it differs. Lines that restrict it apply too. It is no part of the identity. */
  alias: Line.min(1).max(200).optional(),
  /** The model's arguments, always without edits. */
  input: JsonObject,
  /** How an earlier version of the program described this call. If an action exists for that, it answers the call. */
  formerly: z.strictObject({ tool: Line.min(1).max(200), input: JsonObject.optional() }).optional(),
  /** Facts from the program, for rules and approvers. They are no part of the identity, and no model reads them. */
  context: GivenFacts.optional(),
  /** The approvers' changes that were applied to `input` for the look-up of `context`. */
  edits: JsonObject.optional(),
  /**
   * Replaces `context` if its look-up has failed, has taken too long or has returned too much. The call starts no
   * action and claims none: it gets `failed`, or the outcome of an action that is already claimed or rejected.
   */
  contextFailed: z.boolean().optional(),
  /** The framework's id of the call. Default: `attempt`. */
  callId: Line.max(200).optional(),
  /** Set if a program wrote the call, although it has a `callId`. Its duplicates always get the stored result. */
  fromProgram: z.literal(true).optional(),
  /** Random for each invocation. It owns the claim; without it, nothing is claimed. */
  attempt: Attempt.optional(),
  /** Identifies the action across sessions, in place of session and input. */
  key: Line.min(1).max(200).optional(),
  /** Executes a duplicate call again if it has a new `callId`. With `ask`, a person decides about each repetition. */
  repeatable: z.union([z.boolean(), z.literal('ask')]).default(false),
  /**
   * The arguments that only explain the call; by default the usual ones, such as `reason`. A person decides about a
   * call that differs only in these from another of its session. With `key` or `repeatable: true`, none are compared.
   */
  remarks: z.union([z.literal(true), z.array(Line.min(1).max(200)).max(100)]).optional(),
  /** If the call must wait, `POST /calls/due` lists it once it can run or has ended. */
  later: z.boolean().optional(),
  /** With `later`: what the client must know to make the call again. Mandate only stores it. */
  hints: JsonObject.refine(
    (hints) => countJsonBytes(hints) <= MAX_HINTS_BYTES,
    `must have at most ${MAX_HINTS_BYTES} bytes of JSON`,
  ).optional(),
  /** The id of a due call. The call then gets only that action, or the one that has replaced it. */
  dueId: Line.min(1).max(200).optional(),
  /** If false, the result is not stored. */
  store: z.boolean().default(true),
  /** The outcome becomes unknown if it is not reported in this time after the claim. */
  timeoutSeconds: z.int().min(1).max(3_600).default(60),
  /** How long the answer may wait for a decision, or for a duplicate call that is running. */
  waitSeconds: z.number().min(0).max(50).default(0),
  /** How long the caller will go on asking, for the countdown in the inbox. Default: `waitSeconds`. */
  totalWaitSeconds: z.number().min(0).optional(),
  /** Reports that this attempt has given up without an answer, and will never start. Gives its claim back. */
  unstarted: z.boolean().optional(),
});
export type ToolCall = z.infer<typeof ToolCall>;
export type ToolCallInput = z.input<typeof ToolCall>;

const ACTION = {
  /** The id of the action and of its request. Tools use it as an idempotency key. */
  id: z.string(),
  /** The arguments that approvers changed. */
  edits: JsonObject.exactOptional(),
  /** Advice for the developer, which a client prints once. It is not for the model. */
  warning: z.string().exactOptional(),
};

/** What the caller does next. Each `message` is written for the model. */
export const CallAnswer = z.discriminatedUnion('status', [
  z.object({
    status: z.literal('run'),
    ...ACTION,
    startWithinMs: z.number(),
    /**
     * Set if the deciding line says `irreversible: false`. The caller then reports an error that the tool throws or
     * returns as `failed`. A tool that gives no answer still has an unknown outcome.
     */
    reversible: z.literal(true).exactOptional(),
  }),
  z.object({
    status: z.literal('done'),
    ...ACTION,
    /** Missing if it was not stored, or if a person settled the outcome. `message` then says so. */
    result: JsonValue.exactOptional(),
    message: z.string().exactOptional(),
    /** When the tool was executed. */
    at: z.string(),
    /** Whether it was executed under this `callId`. */
    isReplay: z.boolean(),
    /** Set if the tool has run again since, with other arguments. It tells the model that the result may be outdated. */
    note: z.string().exactOptional(),
  }),
  z.object({ status: z.literal('ready'), ...ACTION }),
  z.object({
    status: z.enum(['waiting', 'unknown']),
    ...ACTION,
    message: z.string(),
    /**
     * With `waiting`. `limit` includes a pause and the delay before a retry, and `call` is a duplicate call that is
     * being executed.
     */
    waitsFor: z.enum(['person', 'limit', 'call']).exactOptional(),
    /** With `unknown`: the error of the execution. `message` quotes it. */
    error: z.string().exactOptional(),
  }),
  z.object({
    status: z.enum(['denied', 'rejected', 'failed', 'stopped', 'conflict']),
    id: ACTION.id.exactOptional(),
    message: z.string(),
    /** With `failed`: the error of an execution that had no effect, so that the call can be made again. */
    error: z.string().exactOptional(),
    /** With `rejected`: what an approver wants changed, if the agent should make a corrected call. */
    requestedChanges: z.string().exactOptional(),
  }),
]);
export type CallAnswer = z.infer<typeof CallAnswer>;

/** What a poller needs to make a call again. */
export const LaterAttempt = ToolCall.pick({ session: true, tool: true, callId: true, input: true, hints: true }).refine(
  ({ input }) => countJsonBytes(input) <= MAX_CALL_BYTES,
  `must have at most ${MAX_CALL_BYTES} bytes of JSON`,
);
export type LaterAttempt = z.infer<typeof LaterAttempt>;

/** The outcome of a call. `failed` means that the tool certainly had no effect. */
export const CallOutcome = z.strictObject({
  /** Other attempts than the one that claimed can only report that an unknown effect happened. */
  attempt: Attempt.optional(),
  outcome: z.enum(['happened', 'failed', 'unknown']),
  result: JsonValue.optional(),
  error: z.string().max(10_000).optional(),
  /** With `failed`: the tool was never started. Gives the claim back, so that an approval stays usable. */
  unstarted: z.boolean().optional(),
  /** With `failed`: another attempt may succeed. Unless this was the last one, an approval stays usable. */
  temporary: z.boolean().optional(),
  /** With `temporary`: the call as it was sent, if it has `later`. It becomes due after a delay. */
  later: LaterAttempt.optional(),
  /** With `later`: the run was aborted, so no model reads this outcome, and a poller must deliver it. */
  aborted: z.boolean().optional(),
});
export type CallOutcome = z.infer<typeof CallOutcome>;

export const OutcomeAnswer = z.discriminatedUnion('status', [
  z.object({
    status: z.literal('recorded'),
    id: z.string(),
    /** Set if a temporary failure gets another attempt. Only a call with `later` waits until this time. */
    retryAt: z.string().exactOptional(),
  }),
  z.object({ status: z.literal('refused'), message: z.string() }),
]);
export type OutcomeAnswer = z.infer<typeof OutcomeAnswer>;

/** Ends a request that no caller has claimed. A duplicate call afterwards asks again. */
export const Withdrawal = z.strictObject({
  /** Approvers read it. */
  reason: z.string().min(1).max(500).refine(isWellFormedUnicode, 'must be valid Unicode').optional(),
  /** If it is set, the request of another session stays. A call with a `key` can find such a request. */
  session: ToolCall.shape.session.optional(),
});
export type Withdrawal = z.infer<typeof Withdrawal>;

/** `withdrawn` is also the answer if the action had already ended without an execution. */
export const WithdrawalAnswer = z.discriminatedUnion('status', [
  z.object({ status: z.literal('withdrawn'), id: z.string() }),
  z.object({ status: z.literal('refused'), message: z.string() }),
]);
export type WithdrawalAnswer = z.infer<typeof WithdrawalAnswer>;

/**
 * A call that ran without Mandate's permission, reported after its end. Mandate records what the rules would have
 * done. It opens no request, claims nothing and uses no budget.
 */
export const WatchedCall = z.strictObject({
  ...ToolCall.pick({ session: true, tool: true, alias: true, input: true, callId: true, key: true, repeatable: true })
    .shape,
  /** Random for each invocation. A report that is sent twice is recorded once. */
  attempt: Attempt,
  /** The facts from before the tool ran. */
  context: GivenFacts.optional(),
  contextFailed: z.boolean().optional(),
  /** What a governed call would have reported. `unknown`: the tool threw an error that proves nothing. */
  outcome: CallOutcome.shape.outcome,
  /** Not stored. */
  error: CallOutcome.shape.error,
});
export type WatchedCall = z.infer<typeof WatchedCall>;

/** What Mandate would have done with a watched call. `repeat`: a duplicate call had run. `fail`: its look-up failed. */
export const WatchAnswer = z.object({
  status: z.literal('recorded'),
  id: z.string(),
  would: z.enum(['allow', 'ask', 'deny', 'repeat', 'fail']),
  rule: z.string(),
  because: z.string(),
});
export type WatchAnswer = z.infer<typeof WatchAnswer>;
