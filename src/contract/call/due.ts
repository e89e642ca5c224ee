import { z } from 'zod';
import { JsonObject, JsonValue } from '../json.ts';
import { Line } from '../text.ts';

// A call with `later` that had to wait is due once it can run, and again once it has ended. A poller does this:
// 1. List the due calls.
// 2. Lease one. After `approved`, make the call with `later` and `dueId`, and lease it again to read its outcome.
// 3. After `ended`, pass the outcome to the application.
// 4. Release the call, and say what was delivered or what went wrong.

/** Asks for a page of due calls. `after` is the `next` of the previous page. */
export const DueQuery = z.strictObject({
  limit: z.int().min(1).max(200).default(100),
  after: Line.max(200).optional(),
});
export type DueQuery = z.infer<typeof DueQuery>;

const DUE_CALL = {
  /** Stays the same if another request replaces that of the call. */
  dueId: z.string(),
  actionId: z.string(),
  session: z.string(),
  tool: z.string(),
};

/** The due calls that no poller has leased, the oldest first. A page can be empty although it has a `next`. */
export const DuePage = z.object({
  status: z.literal('listed'),
  calls: z.array(z.object(DUE_CALL)),
  next: z.string().exactOptional(),
});
export type DuePage = z.infer<typeof DuePage>;

/** Random for each pass of a poller. */
const Poller = Line.min(16).max(100);

/** Keeps other pollers away from a due call. The same poller can ask again, which renews its lease. */
export const Lease = z.strictObject({ poller: Poller, seconds: z.int().min(1).max(3_600).default(60) });
export type Lease = z.infer<typeof Lease>;

/** How a call with `later` has ended. After `unknown`, its settlement follows as `done` or `failed`. */
export const LaterOutcome = z.object({
  /** The same if this outcome is delivered again. */
  id: z.string(),
  status: z.enum(['done', 'rejected', 'expired', 'denied', 'failed', 'unknown']),
  actionId: z.string(),
  /** The ID that the caller was given. `actionId` differs from it after a temporary failure or a new request. */
  firstActionId: z.string().exactOptional(),
  session: z.string(),
  tool: z.string(),
  /** The framework's id of the call that had to wait. */
  callId: z.string(),
  /** The model's arguments. Missing if retention has removed them. */
  input: JsonObject.exactOptional(),
  /** The arguments that approvers changed. */
  edits: JsonObject.exactOptional(),
  /** Names the call and says how it ended, for the conversation. It never quotes an error of the tool. */
  message: z.string(),
  /** `message` without the result, which it quotes if that is a string. Clients add the result in their own form. */
  summary: z.string(),
  /** With `failed`: the application has withdrawn the call. */
  isWithdrawn: z.literal(true).exactOptional(),
  /** With `rejected`: what an approver wants changed, if the agent should make a corrected call. */
  requestedChanges: z.string().exactOptional(),
  /** With `done`, if the result is stored. */
  result: JsonValue.exactOptional(),
  /** With `failed` and `unknown`: the error of the execution. */
  error: z.string().exactOptional(),
});
export type LaterOutcome = z.infer<typeof LaterOutcome>;

export const LeaseAnswer = z.discriminatedUnion('status', [
  z.object({
    status: z.literal('approved'),
    ...DUE_CALL,
    callId: z.string(),
    /** The model's arguments, without edits. */
    input: JsonObject,
    hints: JsonObject.exactOptional(),
  }),
  z.object({ status: z.literal('ended'), outcome: LaterOutcome }),
  /** The call waits again, is running, was delivered, or has to wait for its turn or another poller. Don't release it. */
  z.object({ status: z.literal('not_due') }),
]);
export type LeaseAnswer = z.infer<typeof LeaseAnswer>;

/** Ends a lease. Without `delivered`, the call stays due. */
export const Release = z.strictObject({
  poller: Poller,
  /** The `id` of the outcome that the application has taken. */
  delivered: Line.min(1).max(300).optional(),
  /** Why the poller could not run the call, or deliver its outcome. People read it. */
  error: z.string().max(1_000).optional(),
  /** With `error`: whether the poller lacks the call's tool. Such a call doesn't hold up the later ones. */
  isToolMissing: z.boolean().optional(),
});
export type Release = z.infer<typeof Release>;

export const ReleaseAnswer = z.object({ status: z.literal('released') });
export type ReleaseAnswer = z.infer<typeof ReleaseAnswer>;
