import { isDeepStrictEqual } from 'node:util';
import type { McpKind, RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { ExecutionResult } from '../../../kinds/define-kind.ts';
import { UnknownResult } from '../../../kinds/unknown-result.ts';
import { looksLikeFailedAction } from '../../../../packages/tools/shared/guessed-error.ts';
import { isRecord } from '../../../values/own-value.ts';
import { ensureEndPunctuation } from '../../../values/plain-text.ts';
import { isNestedTooDeeply } from '../../../values/recordable-json.ts';
import { truncateWithEllipsis } from '../../../values/truncate.ts';
import { createPacket, type Packet } from '../message.ts';
import { needsInput, readError, readOutcome } from '../outcome.ts';
import { refuse } from '../results.ts';
import {
  describeUnreadable,
  explainUnparsable,
  isSaidTwice,
  listPartTexts,
  parseContent,
  readContent,
  readStructured,
} from '../tool-result.ts';
import { guessError, readErrorResult } from '../unmarked-error.ts';

const MAX_ERROR = 10_000;
// Beside structured content, a longer text could push the receipt out into an artifact.
const MAX_TEXT = 2_000;

/** Returns the outcome of a call that the server has answered. Throws if it's unknown. */
export function readToolOutcome(
  { server, tool, returnedError = server.returnedError }: McpKind,
  answer: Packet,
  input: JsonObject = {},
): ExecutionResult {
  if (needsInput(answer)) throw new Error("The tool has asked for input, which Mandate can't give.");
  const unreadable = explainUnparsable(answer);
  if (unreadable !== undefined) throw new Error(describeUnreadable(unreadable));
  const reported = findToolError(server, answer) ?? readErrorResult(answer);
  const error =
    reported ??
    guessToolError(server, answer, (result) => looksLikeFailedAction(result, { kind: tool, payload: input }));
  if (error === undefined) return { happened: readReceipt(answer) };

  // A timeout may only show in an error's details, or in an error that the server didn't mark.
  const { error: rejection } = answer.rpc;
  const result = { ...refuse(error), structuredContent: readStructured(answer) };
  const marked = rejection ? { error: { ...rejection, message: error } } : { result };
  const { outcome } = readOutcome({ ...answer, ...createPacket(marked) }, false);
  const text = ensureEndPunctuation(truncateWithEllipsis(error.trim() || 'The error has no text', MAX_ERROR));
  if (outcome === 'unknown') throw new UnknownResult('reported_loss', 'The tool reported an error: ', text);
  if (matchesAny(server.nothingHappened, error)) return { failed: text };
  // The result may be a success after all, so neither its wording nor a setting about real errors frees the key.
  if (reported === undefined) throw new UnknownResult('guessed_error', "The tool's result looks like an error: ", text);
  // Any other error doesn't say how far the tool got, unless the server refused the call or the operator vouches for it.
  if (outcome === 'failed' || returnedError === 'failed') return { failed: text };
  const lead = "The tool reported an error that doesn't say whether the call took effect: ";
  throw new UnknownResult('returned_error', lead, text);
}

/** Returns an error that the server has marked, with its details, or a result that matches the server's `errors`. */
export function findToolError({ errors = [] }: RunServer, answer: Packet): string | undefined {
  const marked = readError(answer.rpc);
  if (marked === undefined) {
    const text = readContent(answer);
    return matchesAny(errors, text) ? text : undefined;
  }
  const details = answer.rpc.error?.data ?? readStructured(answer);
  if (details === undefined || details === null || isNestedTooDeeply(details)) return marked;
  const text = typeof details === 'string' ? details : JSON.stringify(details);
  return marked.includes(text) || isDeepStrictEqual(parseContent(marked), details)
    ? marked
    : `${marked} ${text}`.trim();
}

/** Returns the text of an answer that is an error, or looks like one. */
export function findAnyError(server: RunServer, answer: Packet): string | undefined {
  return findToolError(server, answer) ?? readErrorResult(answer) ?? guessToolError(server, answer);
}

function guessToolError(
  { errors }: RunServer,
  answer: Packet,
  isSuspect?: (result: unknown) => boolean,
): string | undefined {
  return errors?.length === 0 ? undefined : guessError(answer, isSuspect);
}

/** Returns a result as a model reads it. */
export function readResultText(answer: Packet): string {
  const text = readContent(answer);
  const structured = readStructured(answer) ?? {};
  if (Object.keys(structured).length === 0 || isSaidTwice(answer, structured)) return text;
  // The protocol recommends a copy as text, which may follow a sentence.
  const hasCopy = listPartTexts(answer.rpc.result?.['content']).some((part) =>
    isDeepStrictEqual(parseContent(part), structured),
  );
  return hasCopy ? text : `${text}\n${JSON.stringify(structured)}`;
}

/** Many servers return JSON as text. As fields, an ID in it is easier to find for approvers and for the model. */
function readReceipt(answer: Packet): JsonObject {
  const structured = readStructured(answer);
  const text = readContent(answer);
  if (structured !== undefined) {
    if (isSaidTwice(answer, structured)) return structured;
    // The text may have a warning, such as "2 rows were skipped".
    return { ...structured, ['text' in structured ? 'resultText' : 'text']: truncateWithEllipsis(text, MAX_TEXT) };
  }
  const parsed = parseContent(text);
  if (isRecord(parsed)) return parsed;
  return Array.isArray(parsed) ? { items: parsed } : { text };
}

function matchesAny(patterns: readonly string[], text: string): boolean {
  return patterns.some((pattern) => new RegExp(pattern).test(text.slice(0, MAX_ERROR)));
}
