import { z } from 'zod';
import { BUILT_IN_UNDO } from '../contract/dispatch/kinds.ts';
import { JsonObject, type Json } from '../contract/json.ts';
import { truncate, toValidTitle } from '../contract/text.ts';
import { redactSecretsIn } from '../values/secrets.ts';
import type { BuiltInDefinition } from './kind.ts';

/** Calls of coding agents also name their folder, their client and their run. */
const Target = z.strictObject({
  tool: z.string(),
  folder: z.string().optional(),
  client: z.string().optional(),
  run: z.string().optional(),
});

const ONLY_CALLERS =
  'Only the agent that calls a tool can request and execute a tool_call. Send the call to POST /api/calls with an agent key.';

/** A tool that its caller executes. An executor refuses it. */
export const toolCall: BuiltInDefinition<z.infer<typeof Target>, JsonObject> = {
  undo: BUILT_IN_UNDO.tool_call,
  target: Target,
  payload: JsonObject,
  summarize: ({ tool }, input) => summarizeCall(tool, input),
  check: () => ONLY_CALLERS,
  execute: () => Promise.resolve({ failed: ONLY_CALLERS }),
  lookUp: () => Promise.resolve({ unknown: 'Only the agent that called the tool can report its outcome.' }),
};

const MAX_VALUE_LENGTH = 60;
const MAX_TITLE_LENGTH = 150;

/** Returns one line with a tool and its arguments, such as `refund(order: "A-17", amount: 90)`. */
export function summarizeCall(tool: string, input: JsonObject): string {
  return toValidTitle(shorten(`${tool}(${summarizeValues(input)})`, MAX_TITLE_LENGTH));
}

/** Returns, for example, `order: "A-17", amount: 90`. */
export function summarizeValues(values: JsonObject): string {
  return Object.entries(redactSecretsIn(values))
    .map(([name, value]) => `${name}: ${summarizeValue(value)}`)
    .join(', ');
}

function summarizeValue(value: Json): string {
  // JSON would write the paragraphs of a mail as `\n\n`.
  const text = JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'string' ? each.replaceAll(/[\r\n]+/g, ' ↵ ') : each,
  );
  // The start of a long list or object is hard to read, and says little.
  if (typeof value === 'object' && text.length > MAX_VALUE_LENGTH / 2) return Array.isArray(value) ? '[…]' : '{…}';
  return shorten(text, MAX_VALUE_LENGTH);
}

function shorten(text: string, length: number): string {
  return text.length > length ? `${truncate(text, length - 1)}…` : text;
}
