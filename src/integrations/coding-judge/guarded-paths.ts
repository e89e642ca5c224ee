import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import { expandHome } from '../../files/home.ts';
import { toToolName } from './arguments.ts';
import { findGuardrailFile } from './detect/guardrails.ts';
import { listInstalledFiles } from './detect/installed.ts';
import { addMoves } from './hook/moves.ts';
import { createLocalContext, resolveLinks, toPosixPath } from './local-context.ts';

const PATH_FIELD = /path|file|dir|folder|source|dest|target|^(?:to|from|src|dst)$/i;
const DESTINATION_FIELD = /dest|target|new|^(?:to|dst)(?![a-z])/i;

// Other tools name a folder to work in it, as `git_delete_branch` does with its `repo_path`.
const MOVES = /\b(?:move|rename|mv)(?: (?:files?|dir|director(?:y|ies)|folders?|paths?|items?))*$/;
const DELETES = /\b(?:delete|remove|rm|rmdir)(?: (?:files?|dir|director(?:y|ies)|folders?|paths?|items?))*$/;

/**
 * Returns why a call to a local MCP server must not touch one of its paths. No line allows this, or an agent could
 * change its own rules.
 */
export function describeGuardedPath(input: JsonObject, tool: ServerTool): string | undefined {
  const { isReading, folder, dataFolder, variables = {}, ownFiles = [], loadedFiles = [] } = tool;
  if (dataFolder === undefined) return undefined;
  const paths = listPaths(input, tool);
  for (const { path } of paths) {
    if (isInside(path, dataFolder) && !isInside(path, resolve(dataFolder, 'workspaces')))
      return "the call names Mandate's data folder, which has credentials";
    if (ownFiles.some((file) => isInside(path, file)))
      return "the call names a file with Mandate's settings or credentials";
  }
  if (isReading || paths.length === 0) return undefined;

  const context = addMoves(createLocalContext(folder, true), variables, { MANDATE_DATA: dataFolder });
  for (const { field, path } of paths) {
    const guardrail = findGuardrailFile(toPosixPath(path), context);
    if (guardrail !== undefined) return `the call ${guardrail.what}`;
    if (loadedFiles.some((file) => isInside(path, file))) return 'the call changes a file that Mandate loads';
    if (!replacesFolder(tool, field, path)) continue;
    const installed = listInstalledFiles(context.project, context, [toPosixPath(path)]).map((file) => file.path);
    if ([dataFolder, ...ownFiles, ...loadedFiles, ...installed].some((file) => contains(path, file)))
      return "the call moves or deletes a folder with Mandate's settings";
  }
  return undefined;
}

/** A server may resolve a relative path against any of its folders. */
function listPaths(input: JsonObject, { folder, roots = [] }: ServerTool): { field: string; path: string }[] {
  return Object.entries(input)
    .filter(([field]) => PATH_FIELD.test(field))
    .flatMap(([field, value]) =>
      [value]
        .flat()
        .filter((each) => typeof each === 'string')
        .flatMap((each) => [folder, ...roots].map((root) => ({ field, path: resolve(root, expandHome(each)) }))),
    );
}

function replacesFolder({ server, name }: ServerTool, field: string, path: string): boolean {
  const { words } = toToolName(server, name);
  // A move to an existing folder only puts something into it.
  return MOVES.test(words) ? !(DESTINATION_FIELD.test(field) && existsSync(path)) : DELETES.test(words);
}

/** Some file systems ignore case. */
function isInside(path: string, parent: string): boolean {
  const toRealPath = (each: string): string => `${resolveLinks(resolve(each)).toLowerCase()}/`;
  return toRealPath(path).startsWith(toRealPath(parent));
}

/** A folder also contains a link to a file elsewhere. */
function contains(folder: string, file: string): boolean {
  return isInside(file, folder) || isInside(resolve(file, '..'), folder);
}
