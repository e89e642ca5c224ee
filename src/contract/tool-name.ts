import { cacheByText } from '../values/cache-by-text.ts';
import { compileGlob } from '../values/glob.ts';

// The one grammar in which rules, approval rules, limits and pauses name tools.

/** Returns the parts of `pay|refund`, `pay | refund` or `pay, refund`. */
export function splitNames(text: string): string[] {
  return text
    .split(/[|,]/)
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

/** Returns `files/write` for `mcp__files__write`, as coding clients name the tool of an MCP server. */
export function toServerName(tool: string): string {
  return tool.replace(/^mcp__([^|,]+?)__(?=.)/s, '$1/');
}

/** Returns the names of a tool at all entrances. Gemini CLI writes `mcp_files_write`, and Cursor `MCP:write`. */
export function listSpellings(tool: string): string[] {
  const name = toServerName(tool)
    .replace(/^mcp_([^_/]+)_(?=[^/]+$)/s, '$1/')
    .replace(/^MCP:(?=.)/s, '/');
  return [...new Set([tool, name, name.includes('/') ? `mcp__${name.replace('/', '__')}` : name])];
}

/** Returns the globs of a pattern for tools. As in Claude Code's settings, `mcp__files` is a whole server. */
export function listToolGlobs(pattern: string): string[] {
  return splitNames(pattern).map((name) => name.replace(/^tool:\s*/, '').replace(/^mcp__((?:(?!__)[\w-])+)$/, '$1/*'));
}

/**
 * Returns whether a pattern such as `pay`, `bank/*` or `pay|refund` names a tool. A name without a server matches on
 * every server. Unless the pattern `allows`, case is ignored, each reading of an ambiguous name counts, and `u` with a
 * combining diaeresis is `ü`.
 */
export function matchesTool(pattern: string, tool: string, { allows = false } = {}): boolean {
  if (matchesToolAsWritten(pattern, tool, allows)) return true;
  if (allows) return false;
  const composedPattern = pattern.normalize();
  const composedTool = tool.normalize();
  const isChanged = composedPattern !== pattern || composedTool !== tool;
  return isChanged && matchesToolAsWritten(composedPattern, composedTool, false);
}

/** Like {@link matchesTool}, but each letter must have the same Unicode form in both. */
export function matchesToolAsWritten(pattern: string, tool: string, allows: boolean): boolean {
  const { globs, namesServer } = parsePattern(pattern);
  const { spellings, readings } = parseTool(tool);
  if (allows) return spellings.some((name) => matchesName(globs, name, true));
  const widened = namesServer ? [...globs, ...globs.flatMap((glob) => listLooseGlobs(glob, tool))] : globs;
  return readings.some((name) => matchesName(widened, name, false));
}

/** Returns whether a tool belongs to one of these MCP servers, whatever their case. */
export function isOnServer(servers: readonly string[], tool: string): boolean {
  return parseTool(tool).readings.some((name) =>
    servers.some((server) => name.toLowerCase().startsWith(`${server.toLowerCase()}/`)),
  );
}

/** Returns the names in `pay refund`. A wildcard alone is left out, because `delete *` doesn't mean every tool. */
export function splitAtSpaces(glob: string): string[] {
  return glob.split(/\s+/).filter((word) => /[^*?]/.test(word));
}

const parsePattern = cacheByText((pattern) => {
  // The name of a tool may itself contain a comma.
  const globs = [...new Set([...listToolGlobs(pattern), ...pattern.split('|')])];
  return { globs, namesServer: globs.some((glob) => toServerName(glob).includes('/')) };
});

const parseTool = cacheByText((tool) => {
  const spellings = listSpellings(tool);
  return { spellings, readings: [...spellings, ...listSplits(tool)] };
});

const MAX_SPLITS = 10;

/** Returns the spellings of Gemini CLI's `mcp_my_bank_pay` for each `_` at which the name of its server may end. */
function listSplits(tool: string): string[] {
  const [, name = ''] = /^mcp_([^_/][^/]*)$/s.exec(tool) ?? [];
  return [...name.matchAll(/_(?=.)/gs)]
    .slice(0, MAX_SPLITS)
    .flatMap(({ index }) => listSpellings(`${name.slice(0, index)}/${name.slice(index + 1)}`));
}

/** Returns the globs by which `bank/pay` restricts a tool whose name does not set its server apart. */
function listLooseGlobs(glob: string, tool: string): string[] {
  const [, server, name = ''] = /^([^/]+)\/(.+)$/s.exec(toServerName(glob)) ?? [];
  if (server === undefined) return [];
  // Without the server, `bank/*` would hold the tools of all servers.
  if (tool.startsWith('MCP:')) return /^\*+$/.test(name) ? [] : [name];
  // Other clients may join both with a single sign, as opencode does if its plugin cannot name the servers.
  return server.includes('*') || toServerName(tool).includes('/') ? [] : [`${server}_${name}`, `${server}-${name}`];
}

const compileExactName = cacheByText((glob) => compileGlob(glob, { isCaseSensitive: true, isInAnyFolder: true }));
const compileLooseName = cacheByText((glob) => compileGlob(glob, { isInAnyFolder: true }));

/** Returns whether one of the globs matches a tool or a path, with or without its server or folders. */
export function matchesName(globs: readonly string[], name: string, isCaseSensitive: boolean): boolean {
  const compile = isCaseSensitive ? compileExactName : compileLooseName;
  return globs.some((glob) => compile(glob).test(name));
}
