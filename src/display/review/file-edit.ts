import type { Json, JsonObject } from '../../contract/json.ts';

/** The arguments of a tool that changes a file, as a diff and the rest. */
export interface FileEdit {
  readonly diff: string;
  readonly others: JsonObject;
}

// The names that coding agents and the MCP server for files use.
const PATHS = ['file_path', 'filePath', 'path'];
const REPLACEMENTS = [
  ['old_string', 'new_string'],
  ['oldString', 'newString'],
  ['oldText', 'newText'],
] as const;

/** Returns undefined if the arguments do not change a file. Each argument is in the diff or among the others. */
export function readFileEdit(input: JsonObject): FileEdit | undefined {
  if (!PATHS.some((name) => typeof input[name] === 'string') || 'diff' in input) return undefined;
  const { edits, ...others } = input;
  if (!Array.isArray(edits)) return readReplacement(input) ?? readContent(input);
  const parts = (edits as readonly Json[]).map(readReplacement);
  const isWhole = parts.every((part) => part !== undefined && Object.keys(part.others).length === 0);
  return isWhole && parts.length > 0 ? { diff: parts.map((part) => part?.diff).join('\n…\n'), others } : undefined;
}

function readReplacement(input: Json): FileEdit | undefined {
  if (typeof input !== 'object' || input === null) return undefined;
  for (const [oldName, newName] of REPLACEMENTS) {
    const { [oldName]: before, [newName]: after, ...others } = input as JsonObject;
    if (typeof before === 'string' && typeof after === 'string') return { diff: createDiff(before, after), others };
  }
  return undefined;
}

function readContent({ content, ...others }: JsonObject): FileEdit | undefined {
  return typeof content === 'string' && content !== '' ? { diff: createDiff('', content), others } : undefined;
}

function createDiff(before: string, after: string): string {
  // The line break at the end of a file is no further line.
  const areWholeLines = [before, after].every((text) => text === '' || text.endsWith('\n'));
  const mark = (sign: string, text: string): string[] =>
    text === '' ? [] : (areWholeLines ? text.slice(0, -1) : text).split('\n').map((line) => sign + line);
  return [...mark('-', before), ...mark('+', after)].join('\n');
}
