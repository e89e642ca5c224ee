import { readKnownServer } from '../config/mcp/files.ts';
import { identifyServer, listWrappedFiles } from '../config/mcp/wrapped.ts';
import type { ServerTool } from '../contract/mcp.ts';
import { isReadingTool } from './judgement.ts';

/** Returns the tool that `SERVER/TOOL` or `mcp__SERVER__TOOL` names, if a project has wrapped that server. */
export function findWrappedTool(tool: string, folder: string, dataFolder: string): ServerTool | undefined {
  const [, server, name = ''] = /^([\w.-]+)\/([\w.-]+)$/.exec(tool) ?? /^mcp__(.+?)__(.+)$/.exec(tool) ?? [];
  const wrapped = listWrappedFiles(dataFolder)
    .flatMap(({ project, servers }) => (project === folder ? servers : []))
    .find((each) => each.name === server);
  if (wrapped === undefined) return undefined;
  const pinned = readKnownServer(dataFolder, identifyServer(wrapped, folder))?.pinned ?? [];
  const isReading = pinned.some((each) => each.name === name && isReadingTool(each));
  return { server: wrapped.name, name, isReading, folder, ...('command' in wrapped.launch && { dataFolder }) };
}
