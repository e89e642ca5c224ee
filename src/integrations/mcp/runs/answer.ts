import { isDeepStrictEqual } from 'node:util';
import type { McpKind } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { ExecutionResult } from '../../../kinds/define-kind.ts';
import { UnknownResult } from '../../../kinds/unknown-result.ts';
import { isRecord } from '../../../values/own-value.ts';
import { ensureEndPunctuation } from '../../../values/plain-text.ts';
import { truncateWithEllipsis } from '../../../values/truncate.ts';
import { interpretAnswer, MAX_TOOL_ERROR } from '../meaning.ts';
import type { Packet } from '../message.ts';
import { needsInput } from '../outcome.ts';
import { isSaidTwice, listPartTexts, parseContent, readAnyStructured, readContent } from '../tool-result.ts';

const LEADS = {
  reported_loss: 'The tool reported an error: ',
  guessed_error: "The tool's result looks like an error: ",
  returned_error: "The tool reported an error that doesn't say whether the call took effect: ",
};

// Beside structured content, a longer text could push the receipt out into an artifact.
const MAX_TEXT = 2_000;

/** Returns the outcome of a call that the server has answered. Throws if it's unknown. */
export function readToolOutcome(
  { server, tool, returnedError = server.returnedError }: McpKind,
  answer: Packet,
  input: JsonObject = {},
): ExecutionResult {
  if (needsInput(answer)) throw new Error("The tool has asked for input, which Mandate can't give.");
  const meaning = interpretAnswer(answer, { kind: tool, payload: input }, { ...server, returnedError });
  if (meaning.is === 'done') return { happened: readReceipt(answer) };
  if (meaning.is === 'unreadable') throw new Error(meaning.error);
  const error = truncateWithEllipsis(meaning.error.trim() || 'The error has no text', MAX_TOOL_ERROR);
  const text = ensureEndPunctuation(error);
  if (meaning.is === 'failed') return { failed: text };
  throw new UnknownResult(meaning.is, LEADS[meaning.is], text);
}

/** Returns a result as a model reads it. */
export function readResultText(answer: Packet): string {
  const text = readContent(answer);
  const structured = readAnyStructured(answer) ?? {};
  if (isDeepStrictEqual(structured, {}) || isSaidTwice(answer, structured)) return text;
  // The protocol recommends a copy as text, which may follow a sentence.
  const hasCopy = listPartTexts(answer.rpc.result?.['content']).some((part) =>
    isDeepStrictEqual(parseContent(part), structured),
  );
  return hasCopy ? text : `${text}\n${JSON.stringify(structured)}`;
}

/** Many servers return JSON as text. As fields, an ID in it is easier to find for approvers and for the model. */
function readReceipt(answer: Packet): JsonObject {
  const content = readAnyStructured(answer) ?? undefined;
  const text = readContent(answer);
  if (content !== undefined) {
    const structured = isRecord(content) ? content : { [Array.isArray(content) ? 'items' : 'result']: content };
    if (isSaidTwice(answer, content)) return structured;
    // The text may have a warning, such as "2 rows were skipped".
    return { ...structured, ['text' in structured ? 'resultText' : 'text']: truncateWithEllipsis(text, MAX_TEXT) };
  }
  const parsed = parseContent(text);
  if (isRecord(parsed)) return parsed;
  return Array.isArray(parsed) ? { items: parsed } : { text };
}
