import { z } from 'zod';
import { JsonValue } from '../json.ts';
import { ModelTokens } from './model-cost.ts';

// Models, servers and people supply every text here, so each medium must escape them. All are redacted. Like reads, they
// never enter the ledger, a payload, a message or a log.

/** Set if one of the entry's texts was too long to keep in full. */
const isShortened = z.literal(true).exactOptional();

const Prompt = z.object({
  type: z.literal('prompt'),
  role: z.enum(['system', 'user']),
  text: z.string(),
  /** With the system message: the names of the tools. */
  tools: z.array(z.string()).readonly().exactOptional(),
  isShortened,
});

const TranscriptCall = z.object({
  /** Counts the calls of a turn, from 1. */
  number: z.int(),
  name: z.string(),
  /** Null if the arguments weren't a JSON object, and a text if they were shortened. */
  input: JsonValue,
});
export type TranscriptCall = z.infer<typeof TranscriptCall>;

const MODEL_CALL = { model: z.string(), ms: z.int(), tokens: ModelTokens.exactOptional(), isShortened };

const Reply = z.object({
  type: z.literal('reply'),
  ...MODEL_CALL,
  text: z.string(),
  calls: z.array(TranscriptCall).readonly(),
  /** Set if the previous reply was lost before the agent got it, so that the model was asked again. */
  replacesPrevious: z.literal(true).exactOptional(),
});

/** A model call without a usable reply. A temporary failure is listed once, however often the call is retried. */
const Failure = z.object({ type: z.literal('failure'), ...MODEL_CALL, text: z.string(), isTemporary: z.boolean() });

const Result = z.object({
  type: z.literal('result'),
  /** The number of the call. */
  call: z.int(),
  name: z.string(),
  /** `unanswered` means that the turn ended before the model got a result. The call may still have run. */
  outcome: z.enum(['completed', 'planned', 'refused', 'rejected', 'expired', 'cancelled', 'failed', 'unanswered']),
  reason: z.string().exactOptional(),
  text: z.string().exactOptional(),
  /** Set if a server's `keepResults: false` applies. */
  isNotKept: z.literal(true).exactOptional(),
  isShortened,
});
export type TranscriptResult = z.infer<typeof Result>;

/** The turn's transcript has reached its limit, and gets no further entries. */
const Full = z.object({ type: z.literal('full') });

const TranscriptContent = z.discriminatedUnion('type', [Prompt, Reply, Failure, Result, Full]);
export type TranscriptContent = z.infer<typeof TranscriptContent>;

const TranscriptEntry = z.intersection(
  z.object({
    /** Counts the entries of a run, from 1. */
    position: z.int(),
    stage: z.string(),
    turn: z.int(),
    time: z.string(),
  }),
  TranscriptContent,
);
export type TranscriptEntry = z.infer<typeof TranscriptEntry>;

/** A part of a run's transcript, as far as one person may see it. */
export const ShownTranscript = z.object({
  /** Oldest first. */
  entries: z.array(TranscriptEntry).readonly(),
  /** Whether further entries follow, or for the latest entries, precede them. */
  hasMore: z.boolean(),
  /** The stages with entries that are only for the approvers of their plans, for owners and for operators. */
  withheld: z.array(z.string()).readonly(),
  /** Whether retention has erased the run's content. */
  isErased: z.boolean(),
});
export type ShownTranscript = z.infer<typeof ShownTranscript>;

export interface TranscriptQuery {
  /** Default: all stages. */
  readonly stage?: string | undefined;
  /** The `position` of the last entry that you have. */
  readonly after?: number | undefined;
  /** Default: 200. */
  readonly limit?: number | undefined;
}
