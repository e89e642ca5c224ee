// Ollama drops the oldest messages that don't fit, and still replies. Only its count of input tokens gives that away.
import { randomUUID } from 'node:crypto';
import type { ModelSettings } from '../../contract/agent/model.ts';
import type { ModelMessage, ModelRequest } from '../../contract/agent/model-call.ts';
import { ModelFailure } from './model-failure.ts';
import type { Quirks } from './quirks.ts';
import type { Generated, Send } from './send-request.ts';
import { estimateTokens, readReportedTokens } from './tokens.ts';
import { withoutReasoning } from './write-prompt.ts';

// Tokenizers use at least about one token for a word, for three digits, and for three Chinese or Japanese characters.
const WORD = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}]{1,3}|\p{L}{1,12}|\d{1,3}/gu;
const TOKENS_PER_WORD = 0.75;
// Anything shorter fits the smallest context, of 2,048 tokens.
const MIN_CHECKED_TOKENS = 1_000;
// A scripted model in a test often reports some small constant.
const MAX_MADE_UP_TOKENS = 256;
// The least that OpenAI accepts.
const PROBE_OUTPUT_TOKENS = 16;

interface Checking {
  readonly settings: ModelSettings;
  readonly quirks: Quirks;
  readonly send: Send;
}

/** Throws a {@link ModelFailure} if the server counted far fewer tokens than the request has. */
export async function requireWholeInput(
  request: ModelRequest,
  { usage }: Generated,
  checking: Checking,
): Promise<void> {
  const { settings, quirks, send } = checking;
  const { input, cacheRead, cacheWrite } = readReportedTokens(usage);
  const least = countLeastTokens(request);
  if (least < MIN_CHECKED_TOKENS || input === 0 || input >= least) return;
  if (settings.module !== undefined && input <= MAX_MADE_UP_TOKENS) return;
  if (quirks.hidesCachedTokens && isAboutWhatWasNew(input, request)) return;

  // Some servers only count what wasn't in their cache. With another first word, nothing is.
  if (cacheRead + cacheWrite === 0) {
    const uncached = withoutReasoning({ ...request, system: `${randomUUID()}\n${request.system}` });
    const probe = await send(uncached, PROBE_OUTPUT_TOKENS);
    if (readReportedTokens(probe.usage).input >= least) {
      quirks.hidesCachedTokens = true;
      return;
    }
  }
  const advice = "Raise the server's context length, which is OLLAMA_CONTEXT_LENGTH for Ollama.";
  throw new ModelFailure('tooLong', `The server only read ${input} tokens of at least ${least}. ${advice}`);
}

/** Leaves out reasoning and schemas, because servers rightly drop or condense them. */
function countLeastTokens({ system, messages, tools }: Omit<ModelRequest, 'version'>): number {
  const texts = [system, ...tools.map(({ description }) => description), ...messages.flatMap(listTexts)];
  const counts = texts.map((text) => Math.min(text.match(WORD)?.length ?? 0, text.length / 3));
  return Math.floor(counts.reduce((sum, count) => sum + count, 0) * TOKENS_PER_WORD);
}

function listTexts({ content }: ModelMessage): string[] {
  if (typeof content === 'string') return [content];
  return content.flatMap((part) => {
    if (part.type === 'tool-result') return part.output.value;
    if (part.type === 'tool-call') return JSON.stringify(part.input ?? {});
    return part.type === 'text' ? part.text : [];
  });
}

/** Dropping a message changes the start of the conversation, so the server would have read much more than its end. */
function isAboutWhatWasNew(input: number, { messages }: ModelRequest): boolean {
  const lastReply = messages.findLastIndex(({ role }) => role === 'assistant');
  if (lastReply < 0) return false;
  const least = countLeastTokens({ system: '', tools: [], messages: messages.slice(lastReply + 1) });
  return input >= least && input <= 2 * estimateTokens(messages.slice(lastReply));
}
