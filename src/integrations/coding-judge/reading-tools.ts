import { toTypeGlob, type FileRead } from './detect/reads.ts';

type Input = Readonly<Record<string, unknown>>;

const READING_TOOLS =
  /^(?:read|view|open_file|notebookread|(?:read|view)_(?:\w+_)?files?|str_replace_editor|get_file_contents?)$/i;
const SEARCHING_TOOLS = /^(?:grep|rg|grep_search|search_file_content|read_many_files)$/i;
const PATH_FIELD = /^(?:file_?paths?|(?:absolute|notebook|relative|dir)_path|paths?|target_file|files?)$/i;
const GLOB_FIELD = /^(?:glob|include(?:_?pattern)?)$/i;

/** Returns the files whose content a client's tool, or that of an MCP server, shows. */
export function listFilesReadByTool(tool: string, input: Input): readonly FileRead[] {
  const name = tool.replace(/^mcp__.+?__|^mcp_.+?_(?=(?:read|view)_)|^MCP:/, '');
  const paths = listTexts(input, PATH_FIELD);
  if (!SEARCHING_TOOLS.test(name)) {
    const isEditing = name === 'str_replace_editor' && input['command'] !== 'view';
    return READING_TOOLS.test(name) && !isEditing ? paths.map((path) => ({ path })) : [];
  }
  const excluded = listTexts(input, /^exclude$/).map((glob) => `!${glob}`);
  const skipsIgnored = input['no_ignore'] !== true && input['includeIgnoredFiles'] !== true;
  const search = { globs: excluded, skipsHidden: false, skipsIgnored };
  // Gemini CLI names the files, folders and globs that it reads in one list.
  if (name === 'read_many_files') return [...paths, ...listTexts(input, GLOB_FIELD)].map((path) => ({ path, search }));
  // Claude Code's Grep prints only names, unless it is asked for lines.
  const { output_mode: mode = tool === 'Grep' ? 'files_with_matches' : 'content' } = input;
  if (mode !== 'content' || input['names_only'] === true) return paths.map((path) => ({ path }));
  const globs = [
    ...listTexts(input, GLOB_FIELD).flatMap((glob) => glob.match(/(?:\{[^{}]*\}|[^\s,])+/g) ?? []),
    ...listTexts(input, /^type$/).map(toTypeGlob),
    ...excluded,
  ];
  return (paths.length === 0 ? ['.'] : paths).map((path) => ({ path, search: { ...search, globs } }));
}

function listTexts(input: Input, field: RegExp): readonly string[] {
  return Object.entries(input)
    .flatMap(([name, value]) => (field.test(name) ? [value].flat() : []))
    .filter((value): value is string => typeof value === 'string' && value !== '');
}
