import type { Finished } from '../claim.ts';
import { CallError } from '../errors.ts';
import { field, toText, type Fields } from '../values.ts';

export /** Returns the error in a result of MCP's shape. */
function findError(result: unknown): Error | undefined {
  if (field(result, 'isError') !== true || field(result, 'content') === undefined) return undefined;
  const parts = [field(result, 'content')].flat().map((part) => toText(field(part, 'text') ?? part));
  return new Error(parts.join('\n'), { cause: result });
}

export function addNote({ result, note }: Finished): unknown {
  // LangGraph's commands and messages must stay what they are.
  if (note === undefined || field(result, 'lc_direct_tool_output') === true) return result;
  return typeof result === 'string' ? `${note}\n\n${result}` : { note, result };
}

export /** Puts a note before content such as an image, which a wrapping object would turn into JSON for the model. */
function addNoteToParts(finished: Finished, parts: unknown, isPart: (type: unknown) => boolean): unknown {
  const isContent = Array.isArray(parts) && parts.length > 0 && parts.every((each) => isPart(field(each, 'type')));
  return isContent && finished.note !== undefined ? [textPart(finished.note), ...parts] : addNote(finished);
}

export function errorText(error: unknown): string {
  if (error instanceof CallError) return error.message;
  throw error;
}

export function textPart(text: string): Fields {
  return { type: 'text', text };
}
