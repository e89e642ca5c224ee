// What the tool loop and the activity `callModel` exchange. It's private to Mandate, and no part of the agent protocol.
import { z } from 'zod';
import { JsonObject } from '../json.ts';
import type { ModelTokens } from './model-cost.ts';

const optional = <Value extends z.ZodType>(schema: Value) => schema.optional().catch(undefined);
const Opaque = optional(z.string());

/**
 * What providers want back with a reply: its reasoning and signatures. The AI SDK passes other options on too, which
 * could add an image's URL, a system message or a provider's own tool, so those are dropped.
 */
const Signatures = z.object({
  signature: Opaque,
  redactedData: Opaque,
  redactedContent: Opaque,
  thoughtSignature: Opaque,
  itemId: Opaque,
  phase: Opaque,
  reasoningEncryptedContent: Opaque,
  // Servers with OpenAI's chat completions each have their own fields.
  reasoning: Opaque,
  reasoning_content: Opaque,
  reasoning_text: Opaque,
  reasoning_opaque: Opaque,
  reasoning_details: optional(z.array(z.looseObject({ type: z.string().startsWith('reasoning.') }))),
  thinking_blocks: optional(z.array(z.looseObject({ type: z.enum(['thinking', 'redacted_thinking']) }))),
  extra_content: optional(z.object({ google: z.object({ thought_signature: z.string() }) })),
});
const signed = { providerOptions: z.record(z.string(), Signatures).optional() };
const called = { toolCallId: z.string(), toolName: z.string() };

// The AI SDK would download a file or an image from any URL in a message, so only these parts are accepted.
const Part = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['text', 'reasoning']), text: z.string(), ...signed }),
  z.object({ type: z.literal('tool-call'), ...called, input: z.unknown(), ...signed }),
  z.object({
    type: z.literal('tool-result'),
    ...called,
    output: z.strictObject({ type: z.literal('text'), value: z.string() }),
  }),
]);

const PARTS_BY_ROLE = { user: ['text'], assistant: ['text', 'reasoning', 'tool-call'], tool: ['tool-result'] };

/** A message in the AI SDK's format. */
export const ModelMessage = z
  .object({ role: z.enum(['user', 'assistant', 'tool']), content: z.union([z.string(), z.array(Part)]), ...signed })
  .refine(
    ({ role, content }) =>
      typeof content === 'string' ? role !== 'tool' : content.every(({ type }) => PARTS_BY_ROLE[role].includes(type)),
    "has content that its role can't have",
  );
export type ModelMessage = z.infer<typeof ModelMessage>;

/** The argument of the activity `callModel`. It names no model. */
export const ModelRequest = z.strictObject({
  version: z.literal(1, "the workflow's library doesn't match this Mandate, so install the server's version of it"),
  system: z.string(),
  messages: z.array(ModelMessage),
  tools: z.array(z.strictObject({ name: z.string(), description: z.string(), parameters: JsonObject })),
  /** The tools that the workflow runs itself. Mandate checks their arguments in the reply. */
  ownTools: z.array(z.string()).optional(),
});
export type ModelRequest = z.infer<typeof ModelRequest>;

export interface ModelReply {
  /** What to append to the conversation, with the model's reasoning and signatures. Empty if the reply was. */
  readonly messages: readonly unknown[];
  readonly text: string;
  readonly calls: readonly {
    readonly id: string;
    readonly name: string;
    /** Undefined if the arguments weren't a JSON object. */
    readonly input: unknown;
    /** What is wrong with the arguments for one of `ownTools`. */
    readonly problem?: string;
  }[];
}

/** A reply that can't be used still has its tokens. */
export type ModelOutcome = { readonly model: string; readonly tokens?: ModelTokens | undefined } & (
  { readonly reply: ModelReply } | { readonly failure: Error }
);
