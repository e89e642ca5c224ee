import { z } from 'zod';
import { JsonObject } from '../json.ts';

// Servers and agents supply every text here, so each medium must escape them.

const ShownRead = z.object({
  /** SERVER/TOOL. */
  tool: z.string(),
  /** Redacted. Missing if the arguments were too large to keep. */
  input: JsonObject.exactOptional(),
  outcome: z.enum(['read', 'failed', 'refused']),
  /** The result, or why there is none. Redacted. */
  text: z.string().exactOptional(),
  /** Why `text` is missing: the reads were too large, or the server has `keepResults: false`. */
  notKept: z.enum(['size', 'server']).exactOptional(),
  /** How often the agent made this call and got this answer. */
  count: z.int(),
  /** When it first did. */
  time: z.string(),
});
export type ShownRead = z.infer<typeof ShownRead>;

const ShownChange = z.object({ tool: z.string(), input: JsonObject.exactOptional(), text: z.string() });
export type ShownChange = z.infer<typeof ShownChange>;

const ShownRecheck = z.object({
  /** `started` has no answers yet. With `changed`, the agent has neither kept nor withdrawn the plan. */
  outcome: z.enum(['started', 'same', 'changed', 'kept', 'withdrawn']),
  /** How many reads were repeated, and how many had changed or couldn't be repeated. */
  reads: z.int(),
  changed: z.int(),
  /** What Mandate found, for people. */
  summary: z.string(),
  /** With `kept`: the agent's words. */
  reply: z.string().exactOptional(),
  /** The differences that the agent was shown. */
  changes: z.array(ShownChange).readonly().exactOptional(),
});
export type ShownRecheck = z.infer<typeof ShownRecheck>;

/** What an agent read for an exact plan, as far as one person may see it. */
export const ShownReads = z.object({
  /** Reads and differences are only included with `shown`. `restricted` is for all but approvers, owners and operators. */
  access: z.enum(['shown', 'restricted', 'erased']),
  count: z.int(),
  /** Whether Mandate repeats the reads before the first step. */
  areRepeated: z.boolean(),
  /** Set if it only does so after a pause or a delay, because the rules allowed the plan. */
  onlyIfDelayed: z.literal(true).exactOptional(),
  /** Oldest first. Identical reads are listed once. */
  reads: z.array(ShownRead).readonly(),
  /** The differences for which the plan before this one was withdrawn. */
  changes: z.array(ShownChange).readonly(),
  /** This plan's own rechecks, oldest first. */
  rechecks: z.array(ShownRecheck).readonly(),
});
export type ShownReads = z.infer<typeof ShownReads>;
