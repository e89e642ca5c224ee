import { looksLikeError } from '../../../packages/tools/shared/guessed-error.ts';
import { isRecord } from '../../values/own-value.ts';
import { readReturnedError } from '../../values/returned-error.ts';
import type { Packet } from './message.ts';
import { parseContent, readContent, readStructured } from './tool-result.ts';

/** Reads a result such as `{ error }`. The text counts too, because FastMCP wraps a tool's result in its structured content. */
export function readErrorResult(answer: Packet): string | undefined {
  const results = [readStructured(answer), parseContent(readContent(answer))];
  return results
    .map((result) => (isRecord(result) ? readReturnedError(result) : undefined))
    .find((error) => error !== undefined);
}

/** Returns the text of a result that only looks like an error. */
export function guessError(
  answer: Packet,
  isSuspect: (result: unknown) => boolean = looksLikeError,
): string | undefined {
  const text = readContent(answer);
  if (isSuspect(parseContent(text) ?? text)) return text;
  const structured = readStructured(answer);
  return isSuspect(structured) ? JSON.stringify(structured) : undefined;
}
