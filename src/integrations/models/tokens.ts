import type { LanguageModelUsage } from 'ai';
import type { ModelRequest } from '../../contract/agent/model-call.ts';
import type { ModelTokens } from '../../contract/agent/model-cost.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';

const BYTES_PER_TOKEN = 4;

interface Counted {
  readonly usage: LanguageModelUsage;
  readonly response: { readonly messages: unknown };
}

/** Estimates what a server doesn't report, because the budget would otherwise never run out. */
export function countTokens({ usage, response }: Counted, request: ModelRequest): ModelTokens {
  const reported = readReportedTokens(usage);
  return {
    ...reported,
    input: reported.input || estimateTokens(request),
    output: reported.output || estimateTokens(response.messages),
  };
}

/** A count that's missing or impossible is zero. */
export function readReportedTokens({ inputTokens, inputTokenDetails, outputTokens }: LanguageModelUsage): ModelTokens {
  const toCount = (value = 0): number => (Number.isSafeInteger(value) && value > 0 ? value : 0);
  const input = toCount(inputTokens);
  const cacheRead = toCount(inputTokenDetails.cacheReadTokens);
  const cacheWrite = toCount(inputTokenDetails.cacheWriteTokens);
  // Some gateways report cached tokens beside the input, and not as a part of it.
  const uncounted = cacheRead + cacheWrite > input ? cacheRead + cacheWrite : 0;
  return { input: input + uncounted, cacheRead, cacheWrite, output: toCount(outputTokens) };
}

export function estimateTokens(value: unknown): number {
  return Math.ceil(countJsonBytes(value) / BYTES_PER_TOKEN);
}

export function addTokens(earlier: ModelTokens | undefined, later: ModelTokens): ModelTokens {
  const sum = (field: keyof ModelTokens): number => (earlier?.[field] ?? 0) + later[field];
  return { input: sum('input'), cacheRead: sum('cacheRead'), cacheWrite: sum('cacheWrite'), output: sum('output') };
}
