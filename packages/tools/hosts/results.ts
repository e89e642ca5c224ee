import { CallError } from '../errors.ts';
import type { Finished } from '../outcome.ts';
import { field, isPlainObject, type Fields } from '../values.ts';

/** Adds a note to a result that the application reads too, so an object keeps its own members. */
export function addNote({ result, note }: Finished): unknown {
  // LangGraph's commands and messages must stay what they are.
  if (note === undefined || field(result, 'lc_direct_tool_output') === true) return result;
  // A copy of `toJSON` would hide the note.
  if (!isPlainObject(result) || 'toJSON' in result) return wrapWithNote(result, note);
  // The model reads the note first.
  return Object.assign({ note }, result, { note, result });
}

export function wrapWithNote(result: unknown, note: string): unknown {
  return typeof result === 'string' ? `${note}\n\n${result}` : { note, result };
}

/** Puts a note before content such as an image, which a wrapping object would turn into JSON for the model. */
export function addNoteToParts(finished: Finished, parts: unknown, isPart: (type: unknown) => boolean): unknown {
  const isContent = Array.isArray(parts) && parts.length > 0 && parts.every((each) => isPart(field(each, 'type')));
  return isContent && finished.note !== undefined ? [textPart(finished.note), ...parts] : addNote(finished);
}

/** Reads MCP's annotations, which a tool of Mastra has under `mcp`. */
export function isDeclaredRead(tool: Fields): boolean {
  return field(field(tool['mcp'] ?? tool, 'annotations'), 'readOnlyHint') === true;
}

export function errorText(error: unknown): string {
  if (error instanceof CallError) return error.message;
  throw error;
}

export function textPart(text: string): Fields {
  return { type: 'text', text };
}
