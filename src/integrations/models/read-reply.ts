import type { AssistantContent } from 'ai';
import type { ModelSettings } from '../../contract/agent/model.ts';
import { ModelMessage, type ModelReply } from '../../contract/agent/model-call.ts';
import { isRecord } from '../../values/own-value.ts';
import { isNestedTooDeeply } from '../../values/recordable-json.ts';
import { classifyResponse } from './diagnose-error.ts';
import { ModelFailure } from './model-failure.ts';
import type { Generated } from './send-request.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';

type Body = { error?: unknown; choices?: { message?: object }[] } | undefined;

// Together AI says `eos` instead of `stop`.
const NORMAL_ENDS = ['stop', 'tool_calls', 'eos', 'end_turn', 'tool_use', 'STOP'];
// Temporal's limit for a payload is 2 MB, and encryption adds to the size.
const MAX_REPLY_BYTES = 1_000_000;

/** Throws a {@link ModelFailure} unless the reply is complete. */
export function readReply(generated: Generated, settings: ModelSettings): ModelReply {
  requireComplete(generated, settings);
  const text = generated.text.trim();
  const calls = generated.toolCalls
    .filter(({ providerExecuted }) => providerExecuted !== true)
    .map(({ toolCallId: id, toolName: name, input }) => ({ id, name, input: areArguments(input) ? input : undefined }));
  const isEmpty = calls.length === 0 && text === '';
  const reply = { messages: isEmpty ? [] : [toMessage(generated, settings)], text, calls };
  if (countJsonBytes(reply) > MAX_REPLY_BYTES)
    throw new ModelFailure(
      'permanent',
      'The model\'s reply is larger than 1 MB. Lower the model\'s "maxOutputTokens".',
    );
  return reply;
}

/** The agent would mistake an incomplete reply for its final answer, and half a plan would go to the approver. */
function requireComplete(generated: Generated, { module }: ModelSettings): void {
  const { finishReason, rawFinishReason: reason = 'stop', text, response } = generated;
  const error = (response.body as Body)?.error;
  if (error) {
    const body = JSON.stringify({ error });
    throw new ModelFailure(classifyResponse(200, body), `The model didn't reply: ${body}`);
  }
  // The second is Mistral's.
  if (['model_context_window_exceeded', 'model_length'].includes(reason))
    throw new ModelFailure('tooLong', "The model's context filled up during its reply.");
  if (finishReason === 'length')
    throw new ModelFailure(
      'permanent',
      'The model\'s reply was cut off at its token limit. Raise the model\'s "maxOutputTokens".',
    );
  if (finishReason === 'content-filter' || reason === 'refusal')
    throw new ModelFailure('permanent', `The model refused, or a content filter blocked its reply. ${text}`.trim());
  // Only a module's own package knows its provider's words, such as Cohere's COMPLETE.
  if (module !== undefined && (finishReason === 'stop' || finishReason === 'tool-calls')) return;
  if (finishReason === 'error' || !NORMAL_ENDS.includes(reason))
    throw new ModelFailure(
      'brokenReply',
      `The model's reply ended with "${finishReason === 'error' ? 'error' : reason}".`,
    );
}

/** Parses the message as the next request will be, so that the conversation only holds what is sent back. */
function toMessage({ response }: Generated, { provider, module }: ModelSettings): ModelMessage {
  const parts = response.messages.flatMap(({ role, content }) => (role === 'assistant' ? repairParts(content) : []));
  if (provider !== undefined || module !== undefined) return ModelMessage.parse({ role: 'assistant', content: parts });

  // Each compatible server has its own fields for reasoning, which the SDK would rename or drop.
  const openaiCompatible = (response.body as Body)?.choices?.[0]?.message ?? {};
  const content = parts.filter(({ type }) => type !== 'reasoning');
  return ModelMessage.parse({ role: 'assistant', content, providerOptions: { openaiCompatible } });
}

/** Providers reject a whole conversation that has blank text, or arguments that aren't a JSON object. */
function repairParts(content: AssistantContent): Exclude<AssistantContent, string> {
  if (typeof content === 'string') return [{ type: 'text', text: content }];
  return content.flatMap((part): Exclude<AssistantContent, string> => {
    if (part.type === 'reasoning') return [part];
    if (part.type === 'text') return part.text.trim() !== '' || part.providerOptions !== undefined ? [part] : [];
    if (part.type !== 'tool-call' || part.providerExecuted === true) return [];
    return [{ ...part, input: areArguments(part.input) ? dropRounded(part.input) : {} }];
  });
}

/** A workflow can't decode a reply that is nested much too deeply, and Mandate would refuse such a call anyway. */
function areArguments(input: unknown): input is object {
  return isRecord(input) && !isNestedTooDeeply(input);
}

/** Parsing has rounded any integer above 2^53. If the model saw the result, it could copy the wrong ID. */
function dropRounded(input: object): unknown {
  return JSON.parse(JSON.stringify(input), (_, value) =>
    Number.isInteger(value) && !Number.isSafeInteger(value) ? null : value,
  );
}
