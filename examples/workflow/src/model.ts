import { ApplicationFailure } from '@temporalio/activity';
import { OpenAI, type APIError } from 'openai';
import { scriptedReply } from './scripted-model.ts';

export type Message = OpenAI.ChatCompletionMessageParam;
export type Reply = OpenAI.ChatCompletionMessage;
export type ToolCall = OpenAI.ChatCompletionMessageToolCall;

// Together AI says `eos` instead of `stop`.
const NORMAL_ENDS = ['stop', 'tool_calls', 'eos'];

export async function callModel(messages: Message[], functions: OpenAI.FunctionDefinition[]): Promise<Reply> {
  const { MODEL_URL, MODEL_NAME = 'default', MODEL_API_KEY = 'none' } = process.env;
  if (!MODEL_URL) return scriptedReply(messages);

  // Temporal retries a failed call, so give up before the activity's timeout.
  const openai = new OpenAI({ baseURL: MODEL_URL, apiKey: MODEL_API_KEY, timeout: 110_000, maxRetries: 0 });
  const tools = functions.map((each) => ({ type: 'function' as const, function: each }));
  // OpenAI rejects an empty list of tools.
  const request = { model: MODEL_NAME, messages, ...(tools.length > 0 && { tools }) };
  const completion = await openai.chat.completions.create(request).catch(failCall);
  return readWholeReply(completion);
}

/** The agent would mistake an incomplete reply for its final answer, and half a plan would go to the approver. */
function readWholeReply(completion: OpenAI.ChatCompletion): Reply {
  const choice = completion.choices?.[0];
  // Gateways such as OpenRouter can send an error with status 200.
  if (!choice) throw ApplicationFailure.retryable(`The model didn't reply: ${JSON.stringify(completion)}`);

  const { message } = choice;
  const reason: string = choice.finish_reason ?? 'stop';
  if (message.refusal) throw ApplicationFailure.nonRetryable(`The model refused: ${message.refusal}`);
  if (reason === 'length') throw ApplicationFailure.nonRetryable("The model's reply was cut off at its token limit.");
  if (reason === 'content_filter') throw ApplicationFailure.nonRetryable("A content filter blocked the model's reply.");
  if (!NORMAL_ENDS.includes(reason)) throw ApplicationFailure.retryable(`The model's reply ended with "${reason}".`);

  const isEmpty = !message.tool_calls?.length && !message.content?.trim();
  if (isEmpty) throw ApplicationFailure.retryable("The model's reply was empty.");
  return message;
}

/** Retrying helps with an outage or a rate limit, but not with a wrong key, an invalid request or a spent quota. */
function failCall({ status = 500, code, type, headers, message }: APIError): never {
  const isTemporary = status >= 500 || [408, 409, 429].includes(status);
  const isQuotaSpent = [code, type].includes('insufficient_quota'); // its status is 429 too
  const delayMs = toDelayMs(headers?.get('retry-after') ?? '0');
  throw ApplicationFailure.create({
    message: `The model call failed: ${message}`,
    nonRetryable: !isTemporary || isQuotaSpent,
    ...(delayMs > 0 && { nextRetryDelay: delayMs }),
  });
}

/** `Retry-After` is a number of seconds or a date. */
function toDelayMs(retryAfter: string): number {
  const seconds = Number(retryAfter);
  return Number.isNaN(seconds) ? Date.parse(retryAfter) - Date.now() : Math.ceil(seconds * 1000);
}
