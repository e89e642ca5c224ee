import { z } from 'zod';
import { JsonObject } from '../json.ts';

/** Calls one of the turn's `reads`. Only a workflow can send it. */
export const ReadEvent = z.strictObject({
  type: z.literal('read'),
  tool: z.string().describe("the tool of one of the turn's reads"),
  input: JsonObject.describe("the tool's arguments"),
});
export type ReadEvent = z.infer<typeof ReadEvent>;

/** The result of the workflow `mandateEvent` for a read. */
export const ReadAnswer = z.union([
  z.object({ outcome: z.literal('read'), text: z.string() }),
  z.object({ outcome: z.enum(['refused', 'failed']), reason: z.string() }),
]);
export type ReadAnswer = z.infer<typeof ReadAnswer>;

/** `isToolError` is set if the reason is the tool's own error, and not Mandate's failure to get an answer. */
export type CalledRead = ReadAnswer & { readonly isToolError?: true };

/** Why Mandate didn't call the tool, as the ledger records it. */
export type ReadRefusal =
  | 'invalid'
  | 'unlisted'
  | 'unusable_rules'
  | 'denied'
  | 'needs_approval'
  | 'has_budget'
  | 'facts_unavailable'
  | 'unavailable'
  | 'no_executor'
  | 'cancelled';

/** A tool under a server's `read`, as it was pinned. */
export interface ReadTool {
  /** SERVER/TOOL. */
  readonly tool: string;
  readonly server: string;
  /** Its server's. */
  readonly instructions?: string | undefined;
  /** Its server's `keepResults`. */
  readonly keepsResults: boolean;
  readonly description: string;
  /** For a model. */
  readonly schema: JsonObject;
  /** Returns a call's arguments with the server's names in place of those in `schema`. */
  restoreNames(input: JsonObject): JsonObject;
  /** Returns what's wrong with a call's arguments. */
  validate(input: JsonObject): string | undefined;
}
