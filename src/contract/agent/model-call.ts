// What the tool loop and the activity `callModel` exchange. It's private to Mandate, and no part of the agent protocol.
import { z } from 'zod';
import { JsonObject } from '../json.ts';
import type { ModelTokens } from './model-cost.ts';

// The AI SDK would download a file or an image from any URL in a message, so only these parts are accepted.
const Part = z.discriminatedUnion('type', [
  z.looseObject({ type: z.enum(['text', 'reasoning']), text: z.string() }),
  z.looseObject({ type: z.literal('tool-call'), toolName: z.string() }),
  z.looseObject({
    type: z.literal('tool-result'),
    toolName: z.string(),
    output: z.strictObject({ type: z.literal('text'), value: z.string() }),
  }),
]);

/** The argument of the activity `callModel`. It names no model. */
export const ModelRequest = z.strictObject({
  system: z.string(),
  messages: z.array(
    z.looseObject({ role: z.enum(['user', 'assistant', 'tool']), content: z.union([z.string(), z.array(Part)]) }),
  ),
  tools: z.array(z.strictObject({ name: z.string(), description: z.string(), parameters: JsonObject })),
});
export type ModelRequest = z.infer<typeof ModelRequest>;

export interface ModelReply {
  /** What to append to the conversation, with the model's reasoning and signatures. Empty if the reply was. */
  readonly messages: readonly unknown[];
  readonly text: string;
  /** `input` is undefined if the arguments weren't a JSON object. */
  readonly calls: readonly { readonly id: string; readonly name: string; readonly input: unknown }[];
}

/** A reply that can't be used still has its tokens. */
export type ModelOutcome = { readonly model: string; readonly tokens?: ModelTokens | undefined } & (
  { readonly reply: ModelReply } | { readonly failure: Error }
);
