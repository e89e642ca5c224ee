// One call to a model, through the AI SDK. MODEL or MODEL_URL chooses the model.
import { createAmazonBedrock } from '@ai-sdk/amazon-bedrock';
import { createAnthropic } from '@ai-sdk/anthropic';
import { createGoogleGenerativeAI } from '@ai-sdk/google';
import { createOpenAI } from '@ai-sdk/openai';
import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { ApplicationFailure, Context } from '@temporalio/activity';
import {
  APICallError,
  generateText,
  InvalidResponseDataError,
  jsonSchema,
  wrapLanguageModel,
  type AssistantContent,
  type JSONValue,
  type ModelMessage,
  type ToolSet,
} from 'ai';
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

type Tools = ModelRequest['tools'];
type Result = Awaited<ReturnType<typeof generateText>>;
type Body = { error?: unknown; choices?: { message: Record<string, JSONValue> }[] } | undefined;

// Together AI says `eos` instead of `stop`.
const NORMAL_ENDS = ['stop', 'tool_calls', 'eos', 'end_turn', 'tool_use', 'STOP'];
const CONTEXT_TOO_LONG = /context[ _](length|window|limit|size)|(prompt|input) is too long|input token count/i;
// These have status 429, like a rate limit.
const QUOTA_SPENT = /insufficient_quota|spend_limit_reached|PerDay|tokens per day/;

// Node's own fetch gives up after five minutes without an answer.
const dispatcher = new Agent({ headersTimeout: 0, bodyTimeout: 0 });
const fetch = ((url: string, init: object) => undiciFetch(url, { ...init, dispatcher })) as typeof globalThis.fetch;

export async function callModel({ system, messages, tools }: ModelRequest): Promise<Reply> {
  const model = chooseModel(tools);
  if (model === undefined) return scriptedReply(messages);

  // Heartbeats tell Temporal that this worker is alive, and let it cancel the call.
  const activity = Context.current();
  const heartbeats = setInterval(() => activity.heartbeat(), 5_000);
  const result = await generateText({
    model,
    system,
    messages: repairConversation(messages),
    tools: toToolSet(tools, messages, model.provider),
    providerOptions: { openai: { store: false } }, // the reasoning stays in the conversation, not at OpenAI
    maxRetries: 0, // Temporal retries
    timeout: { stepMs: 600_000 },
    abortSignal: activity.cancellationSignal,
  })
    .catch((error: Error) => (activity.cancellationSignal.aborted ? activity.cancelled : failCall(error)))
    .finally(() => clearInterval(heartbeats));
  checkComplete(result);
  return toReply(result);
}

function chooseModel(tools: Tools) {
  const { MODEL, MODEL_URL, MODEL_NAME = 'default', MODEL_API_KEY = 'none' } = process.env;
  // Under any other name, the SDK drops the signatures of a Gemini model at MODEL_URL.
  if (MODEL_URL)
    return createOpenAICompatible({ name: 'google', baseURL: MODEL_URL, apiKey: MODEL_API_KEY, fetch })(MODEL_NAME);
  if (!MODEL) return undefined;

  const [, provider, name = ''] = /^(\w+)\/(.+)/.exec(MODEL) ?? [];
  if (provider === 'openai') return createOpenAI({ fetch })(name);
  if (provider === 'anthropic') return createAnthropic({ fetch })(name);
  if (provider === 'bedrock') return createAmazonBedrock({ fetch })(name);
  if (provider === 'google') return createGemini(name, tools);
  throw ApplicationFailure.nonRetryable(
    `MODEL is "${MODEL}". Set it to openai/NAME, anthropic/NAME, google/NAME or bedrock/NAME.`,
  );
}

/** The SDK converts each schema to a subset of OpenAPI that many tools don't fit, so this sends the tools itself. */
function createGemini(name: string, tools: Tools) {
  const { GEMINI_API_KEY: apiKey, GOOGLE_GEMINI_BASE_URL: url } = process.env;
  const functionDeclarations = tools.map(({ parameters, ...tool }) => ({ ...tool, parametersJsonSchema: parameters }));
  const added = tools.length > 0 ? { tools: [{ functionDeclarations }] } : {};
  const google = createGoogleGenerativeAI({
    ...(apiKey && { apiKey }),
    ...(url && { baseURL: `${url}/v1beta` }),
    fetch: (to, init) =>
      fetch(to, { ...init, body: JSON.stringify({ ...JSON.parse(init?.body as string), ...added }) }),
  });
  return wrapLanguageModel({
    model: google(name),
    middleware: { specificationVersion: 'v3', transformParams: async ({ params }) => ({ ...params, tools: [] }) },
  });
}

function toToolSet(tools: Tools, messages: Message[], provider: string): ToolSet {
  // Bedrock rejects a conversation that has a call but no tools.
  if (tools.length === 0 && provider === 'amazon-bedrock' && messages.some(({ role }) => role === 'tool'))
    return { unused: { description: "Don't call this.", inputSchema: jsonSchema({ type: 'object', properties: {} }) } };

  // OpenAI's default is strict mode, in which a model has to fill in every optional argument.
  const mode = provider === 'openai.responses' ? { strict: false } : {};
  return Object.fromEntries(
    tools.map(({ name, description, parameters }) => [
      name,
      { description, inputSchema: jsonSchema(parameters), ...mode },
    ]),
  );
}

/** Some providers reject a user's message that doesn't follow the model's, or an invented name such as `crm/find`. */
function repairConversation(messages: Message[]): Message[] {
  return messages.flatMap((message, index): Message[] => {
    if (message.role === 'user' && index > 0 && messages[index - 1]?.role !== 'assistant')
      return [{ role: 'assistant', content: '(No reply.)' }, message];
    if (typeof message.content === 'string') return [message];
    const content = message.content.map((part) =>
      'toolName' in part ? { ...part, toolName: part.toolName.replaceAll(/[^\w-]/g, '_').slice(0, 64) || '_' } : part,
    );
    return [{ ...message, content } as Message];
  });
}

/** The agent would mistake an incomplete reply for its final answer, and half a plan would go to the approver. */
function checkComplete({ finishReason, rawFinishReason: reason = 'stop', text, response }: Result): void {
  const error = (response.body as Body)?.error;
  if (error) throw ApplicationFailure.retryable(`The model didn't reply: ${JSON.stringify(error)}`);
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
  return {
    messages: isEmpty ? [] : [toMessage(response)],
    text: text.trim(),
    calls,
    ...(inputTokens !== undefined && outputTokens !== undefined && { usage: { inputTokens, outputTokens } }),
  };
}

function toMessage({ messages, body }: Result['response']): Message {
  const parts = messages.flatMap(({ role, content }) => (role === 'assistant' ? repairParts(content) : []));
  const original = (body as Body)?.choices?.[0]?.message;
  if (original === undefined) return { role: 'assistant', content: parts };

  // Each server at MODEL_URL has its own fields for reasoning, which the SDK would rename or drop.
  const { tool_calls: _, ...openaiCompatible } = original;
  const content = parts.filter(({ type }) => type !== 'reasoning');
  return { role: 'assistant', content, providerOptions: { openaiCompatible } };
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

  // An error can come with status 200. If it's from OpenAI, the SDK says 400 and has already parsed the body.
  const { statusCode, responseHeaders, responseBody = '', data } = error;
  const [status, body] = typeof responseBody === 'string' ? [statusCode, responseBody] : [200, error.message];
  const reason = data === undefined && body.trim() ? body.trim().slice(0, 1000) : error.message;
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
