import { APICallError, generateText } from 'ai';
import pTimeout from 'p-timeout';
import type { ModelRequest } from '../../contract/agent/model-call.ts';
import type { LanguageModel } from './model-module.ts';
import { readErrorBody } from './diagnose-error.ts';
import type { Quirks } from './quirks.ts';
import { hasReasoning, withoutReasoning, writePrompt } from './write-prompt.ts';

export type Generated = Awaited<ReturnType<typeof generateText>>;
export type Send = (request: ModelRequest, maxOutputTokens?: number) => Promise<Generated>;

interface Sending {
  readonly model: LanguageModel;
  readonly quirks: Quirks;
  readonly signal: AbortSignal;
  /** Default: the model's. */
  readonly maxOutputTokens: number | undefined;
}

const TIMEOUT_MS = 600_000;
const OUTPUT_LIMIT = /maximum tokens you requested exceeds? the model limit of (\d+)|max_tokens: \d+ \S+ (\d+)/;
const NO_CACHE = /did not allow prompt caching|\[cachePoint\] is not permitted/;
const STALE_REASONING = /bound to a different conversation|Invalid `signature` in `thinking` block/;

// The SDK would print its advice to developers with every call.
globalThis.AI_SDK_LOG_WARNINGS ??= false;

/** Sends a request. If the provider refuses something that the request can do without, it's sent again without that. */
export async function sendRequest(request: ModelRequest, sending: Sending): Promise<Generated> {
  const { quirks } = sending;
  const { maxOutputTokens, acceptsCacheMarks } = quirks;
  try {
    return await generate(request, sending);
  } catch (error) {
    if (!APICallError.isInstance(error)) throw error;
    const body = readErrorBody(error);
    const [, atBedrock, atAnthropic] = OUTPUT_LIMIT.exec(body) ?? [];
    const limit = Number(atBedrock ?? atAnthropic);
    if (limit > 0 && limit < (maxOutputTokens ?? 0)) quirks.maxOutputTokens = limit;
    else if (acceptsCacheMarks && NO_CACHE.test(body)) quirks.acceptsCacheMarks = false;
    // Claude's thinking is bound to everything before it, which changes if the prompt, the tools or the model do.
    else if (hasReasoning(request) && STALE_REASONING.test(body))
      return sendRequest(withoutReasoning(request), sending);
    else throw error;
    return sendRequest(request, sending);
  }
}

function generate(request: ModelRequest, { model, quirks, signal, ...given }: Sending): Promise<Generated> {
  const maxOutputTokens = given.maxOutputTokens ?? quirks.maxOutputTokens;
  const generating = generateText({
    model,
    ...writePrompt(request, model.provider, quirks),
    ...(maxOutputTokens !== undefined && { maxOutputTokens }),
    // The reasoning stays in the conversation, so no message can refer to something that the account has stored.
    providerOptions: { openai: { store: false }, azure: { store: false } },
    maxRetries: 0,
    timeout: { stepMs: TIMEOUT_MS },
    abortSignal: signal,
  });
  // A module's model may ignore the signal.
  return pTimeout(generating, { milliseconds: TIMEOUT_MS + 5_000, signal });
}
