import type { Finished } from '../claim.ts';
import { CallError } from '../errors.ts';
import { field, type Fields } from '../values.ts';

export function addNote({ result, note }: Finished): unknown {
  // LangGraph's commands and messages must stay what they are.
  if (note === undefined || field(result, 'lc_direct_tool_output') === true) return result;
  return typeof result === 'string' ? `${note}\n\n${result}` : { note, result };
}

/** Puts a note before content such as an image, which a wrapping object would turn into JSON for the model. */
export function addNoteToParts(finished: Finished, parts: unknown, isPart: (type: unknown) => boolean): unknown {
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
