// One call to a model, through the AI SDK. MODEL or MODEL_URL chooses the model.
import { createAmazonBedrock } from '@ai-sdk/amazon-bedrock';
import { createAnthropic } from '@ai-sdk/anthropic';
import { createGoogleGenerativeAI } from '@ai-sdk/google';
import { createOpenAI } from '@ai-sdk/openai';
import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { ApplicationFailure, Context } from '@temporalio/activity';
import { APICallError, generateText, InvalidResponseDataError, jsonSchema } from 'ai';
import type { AssistantContent, LanguageModel, ModelMessage, ToolSet } from 'ai';
import { Agent, fetch as undiciFetch } from 'undici';
import { scriptedReply } from './scripted-model.ts';

export type Message = ModelMessage;

export interface ModelRequest {
  system: string;
  messages: Message[];
  tools: { name: string; description: string; parameters: Record<string, unknown> }[];
}

export interface ToolCall {
  id: string;
  name: string;
  /** Undefined if the arguments weren't a JSON object. */
  input: unknown;
}

export interface Reply {
  /** What to append to the conversation, with the model's reasoning and signatures. Empty if the reply was. */
  messages: Message[];
  text: string;
  calls: ToolCall[];
  usage?: { inputTokens: number; outputTokens: number };
}

type Result = Awaited<ReturnType<typeof generateText>>;

// Together AI says `eos` instead of `stop`.
const NORMAL_ENDS = ['stop', 'tool_calls', 'eos', 'end_turn', 'tool_use', 'STOP'];
const CONTEXT_TOO_LONG = /context[ _](length|window|limit|size)|(prompt|input) is too long|input token count/i;
// These have status 429, like a rate limit.
const QUOTA_SPENT = /insufficient_quota|spend_limit_reached|PerDay|tokens per day/;

// Node's own fetch gives up after five minutes without an answer.
const dispatcher = new Agent({ headersTimeout: 0, bodyTimeout: 0 });
const fetch = ((url: string, init: object) => undiciFetch(url, { ...init, dispatcher })) as typeof globalThis.fetch;

export async function callModel({ system, messages, tools }: ModelRequest): Promise<Reply> {
  const model = chooseModel();
  if (model === undefined) return scriptedReply(messages);

  // Heartbeats tell Temporal that this worker is alive, and let it cancel the call.
  const activity = Context.current();
  const heartbeats = setInterval(() => activity.heartbeat(), 5_000);
  const result = await generateText({
    model,
    system,
    messages,
    tools: toToolSet(tools),
    providerOptions: { openai: { store: false } }, // the reasoning stays in the conversation, not at OpenAI
    maxRetries: 0, // Temporal retries
    timeout: 600_000,
    abortSignal: activity.cancellationSignal,
  })
    .catch((error: Error) => (activity.cancellationSignal.aborted ? activity.cancelled : failCall(error)))
    .finally(() => clearInterval(heartbeats));
  checkComplete(result);
  return toReply(result);
}

function chooseModel(): LanguageModel | undefined {
  const { MODEL, MODEL_URL, MODEL_NAME = 'default', MODEL_API_KEY = 'none' } = process.env;
  // Under any other name, the SDK drops the signatures of a Gemini model at MODEL_URL.
  if (MODEL_URL)
    return createOpenAICompatible({ name: 'google', baseURL: MODEL_URL, apiKey: MODEL_API_KEY, fetch })(MODEL_NAME);
  if (!MODEL) return undefined;

  const [, provider, name = ''] = /^(\w+)\/(.+)/.exec(MODEL) ?? [];
  if (provider === 'openai') return createOpenAI({ fetch })(name);
  if (provider === 'anthropic') return createAnthropic({ fetch })(name);
  if (provider === 'bedrock') return createAmazonBedrock({ fetch })(name);
  if (provider === 'google') {
    const { GEMINI_API_KEY: apiKey, GOOGLE_GEMINI_BASE_URL: url } = process.env;
    return createGoogleGenerativeAI({ fetch, ...(apiKey && { apiKey }), ...(url && { baseURL: `${url}/v1beta` }) })(
      name,
    );
  }
  throw ApplicationFailure.nonRetryable(
    `MODEL is "${MODEL}". Set it to openai/NAME, anthropic/NAME, google/NAME or bedrock/NAME.`,
  );
}

function toToolSet(tools: ModelRequest['tools']): ToolSet {
  // Strict mode would make a model fill in every optional argument, and rejects many schemas.
  const entries = tools.map(({ name, description, parameters }) => [
    name,
    { description, inputSchema: jsonSchema(parameters), strict: false },
  ]);
  return Object.fromEntries(entries);
}

/** The agent would mistake an incomplete reply for its final answer, and half a plan would go to the approver. */
function checkComplete({ finishReason, rawFinishReason: reason = 'stop', text }: Result): void {
  if (reason === 'model_context_window_exceeded')
    throw ApplicationFailure.nonRetryable("The model's context filled up during its reply.", 'ContextTooLong');
  if (finishReason === 'length')
    throw ApplicationFailure.nonRetryable("The model's reply was cut off at its token limit.");
  if (finishReason === 'content-filter' || reason === 'refusal')
    throw ApplicationFailure.nonRetryable(`The model refused, or a content filter blocked its reply. ${text}`.trim());
  if (!NORMAL_ENDS.includes(reason)) throw ApplicationFailure.retryable(`The model's reply ended with "${reason}".`);
}

function toReply({ text, toolCalls, response, usage: { inputTokens, outputTokens } }: Result): Reply {
  const calls = toolCalls.map(({ toolCallId: id, toolName: name, input }) => ({ id, name, input: asObject(input) }));
  const isEmpty = calls.length === 0 && text.trim() === '';
  const parts = response.messages.flatMap(({ role, content }) => (role === 'assistant' ? repairParts(content) : []));
  return {
    messages: isEmpty ? [] : [{ role: 'assistant', content: parts }],
    text: text.trim(),
    calls,
    ...(inputTokens !== undefined && outputTokens !== undefined && { usage: { inputTokens, outputTokens } }),
  };
}

/** Providers reject a whole conversation that has blank text, or arguments that aren't a JSON object. */
function repairParts(content: AssistantContent): Exclude<AssistantContent, string> {
  if (typeof content === 'string') return [{ type: 'text', text: content }];
  return content
    .filter((part) => part.type !== 'text' || part.text.trim() !== '' || part.providerOptions !== undefined)
    .map((part) => (part.type === 'tool-call' ? { ...part, input: dropRounded(asObject(part.input) ?? {}) } : part));
}

function asObject(input: unknown): object | undefined {
  return typeof input === 'object' && input !== null && !Array.isArray(input) ? input : undefined;
}

/** Parsing has rounded any integer above 2^53. If the model saw the result, it could copy the wrong ID. */
function dropRounded(input: object): unknown {
  return JSON.parse(JSON.stringify(input), (_, value) =>
    Number.isInteger(value) && !Number.isSafeInteger(value) ? null : value,
  );
}

/** Retrying helps with an outage or a rate limit, but not with a wrong key, an invalid request or a spent quota. */
function failCall(error: Error): never {
  if (!APICallError.isInstance(error)) {
    const isTemporary = error.name === 'TimeoutError' || InvalidResponseDataError.isInstance(error);
    throw ApplicationFailure.create({ message: `The model call failed: ${error.message}`, nonRetryable: !isTemporary });
  }

  const { statusCode: status, responseHeaders, responseBody = '' } = error;
  const body = typeof responseBody === 'string' ? responseBody : JSON.stringify(responseBody);
  // Gateways such as OpenRouter can send an error with status 200.
  const reason = status === 200 ? body.trim().slice(0, 1000) || error.message : error.message;
  const message = `The model call failed: ${status === undefined ? reason : `${status} ${reason}`}`;
  if (status === 413 || (status !== 429 && CONTEXT_TOO_LONG.test(body)))
    throw ApplicationFailure.nonRetryable(message, 'ContextTooLong');

  const isTemporary = status === undefined || status >= 500 || [200, 408, 409, 429].includes(status);
  // Google puts the delay in the body.
  const delayMs = toDelayMs(responseHeaders?.['retry-after'] ?? /"retryDelay": *"([\d.]+)s"/.exec(body)?.[1] ?? '0');
  throw ApplicationFailure.create({
    message,
    nonRetryable: !isTemporary || QUOTA_SPENT.test(body),
    ...(delayMs > 0 && { nextRetryDelay: delayMs }),
  });
}

/** `Retry-After` is a number of seconds or a date. */
function toDelayMs(retryAfter: string): number {
  const seconds = Number(retryAfter);
  return Number.isNaN(seconds) ? Date.parse(retryAfter) - Date.now() : Math.ceil(seconds * 1000);
}
