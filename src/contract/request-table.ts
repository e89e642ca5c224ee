import { z } from 'zod';
import { JsonObject, JsonValue } from './json.ts';
import { SearchText } from './search.ts';

/** How a request was answered. */
export const RequestAnswer = z.enum([
  'open',
  'approved',
  // Approved with other arguments than the agent had sent.
  'edited',
  'rejected',
  'taken_back',
  'expired',
  'approved_by_timeout',
  // People were not asked, because they had approved in advance, or had decided about a duplicate call.
  'standing_approval',
  'earlier_approval',
  'earlier_rejection',
  // Cancelled or replaced before people had decided.
  'withdrawn',
  // The rules allowed it without an approval. Only listed on request.
  'allowed',
  // A person has answered an agent's question, which approves nothing.
  'answered',
]);
export type RequestAnswer = z.infer<typeof RequestAnswer>;

/**
 * What became of the action. `none`: the program that asked has not left an action to Mandate. `allowed`: a hook has let
 * the call pass, and does not learn whether the client ran it.
 */
export const RequestOutcome = z.enum(['none', 'waiting', 'running', 'done', 'allowed', 'failed', 'unknown', 'not_run']);
export type RequestOutcome = z.infer<typeof RequestOutcome>;

/** The ends by which the table can be filtered. `expired` includes approvals that were not used in time. */
export const REQUEST_RESULTS = ['done', 'failed', 'unknown', 'rejected', 'expired'] as const;
export type RequestResult = (typeof REQUEST_RESULTS)[number];

/** A changed argument, in the tool's own units. `before` is missing if the agent had omitted it. */
const RowEdit = z.object({ field: z.string(), before: JsonValue.exactOptional(), after: JsonValue });

/** One decision of one person. */
export const RowDecision = z.object({
  by: z.string(),
  verdict: z.enum(['approve', 'reject', 'take_back']),
  at: z.string(),
  reason: z.string().exactOptional(),
  /** False for a vote that an edit, a take-back or a lost right has removed. */
  counts: z.boolean(),
  /** Empty if retention has removed them. */
  edits: z.array(RowEdit).readonly().exactOptional(),
  /** Set if the approval lasts until the agent's session ends. */
  isForSession: z.boolean().exactOptional(),
});
export type RowDecision = Readonly<z.infer<typeof RowDecision>>;

/** A request with its decisions and its outcome. It has no facts of a call. Times are ISO 8601 in UTC. */
export const RequestRow = z.object({
  requestId: z.string(),
  /** When the request ended. `askedAt` while it is open, and if people were not asked. */
  time: z.string(),
  askedAt: z.string(),
  requester: z.string(),
  /** Its run, or `session/` and the ID of its session. */
  runId: z.string().exactOptional(),
  agent: z.string().exactOptional(),
  /** The name of the tool, or else the kind of the action. */
  tool: z.string(),
  title: z.string(),
  /** Mandate's own description of the action, if the agent wrote the title. */
  summary: z.string().exactOptional(),
  /** A decimal number in whole units, such as `99.90`, after all edits. Set if `show` names an argument as money. */
  amount: z.string().exactOptional(),
  /** The amount that the agent asked for, if approvers have changed it. */
  requestedAmount: z.string().exactOptional(),
  currency: z.string().exactOptional(),
  /** The line that asked, its number, the digest of its file, and the folder of the call if a project's rules apply. */
  rule: z.string().exactOptional(),
  line: z.number().exactOptional(),
  rulesVersion: z.string().exactOptional(),
  folder: z.string().exactOptional(),
  answer: RequestAnswer,
  /** The time from the question to the vote that ended it. */
  seconds: z.number().exactOptional(),
  /** In order. If people were not asked, those of the request `approvedIn` or `rejectedIn`. */
  decisions: z.array(RowDecision).readonly(),
  approvedIn: z.string().exactOptional(),
  rejectedIn: z.string().exactOptional(),
  outcome: RequestOutcome,
  /** Only with `includeArguments`. Redacted, and after approved edits. A text says that retention has erased them. */
  arguments: z.union([JsonObject, z.string()]).exactOptional(),
  /** The arguments that the agent sent, if approvers have changed them. */
  requestedArguments: JsonObject.exactOptional(),
});
export type RequestRow = Readonly<z.infer<typeof RequestRow>>;

const Time = z.iso.datetime({ offset: true, error: 'must be a time such as 2026-01-31T00:00:00Z' });
const Name = z.string().min(1).max(1_000);

/** Selects the rows from `since` to before `until`. */
export const RequestRowsQuery = z.strictObject({
  since: Time,
  until: Time.optional(),
  /** Has decided the request, or has given the approval that it uses. */
  person: Name.optional(),
  agent: Name.optional(),
  tool: Name.optional(),
  search: SearchText.optional(),
  /** Adds the calls and other actions that the rules allowed without an approval. */
  includeAllowed: z.stringbool().optional(),
  /** Adds `arguments` and `requestedArguments` to the rows. */
  includeArguments: z.stringbool().optional(),
});
export type RequestRowsQuery = z.infer<typeof RequestRowsQuery>;
