import { readKnownServer } from '../../config/mcp/files.ts';
import { identifyServer, listWrappedFiles } from '../../config/mcp/wrapped.ts';
import type { FactSource, FactSources } from '../../judge/facts/source.ts';
import { RULES_FILE } from '../../judge/project.ts';
import { isReadingTool } from '../../mcp/judgement.ts';
import { describeUnknownWord } from '../../rules/fields.ts';

interface PinnedServer {
  readonly name: string;
  readonly pinned: NonNullable<ReturnType<typeof readKnownServer>>['pinned'];
}

/** Returns a warning for each fact that the wrapped servers of a project cannot deliver. */
export function warnAboutFetches(sources: FactSources | undefined, project: string, dataFolder: string): string[] {
  if (sources === undefined) return [];
  const servers = listPinnedServers(project, dataFolder);
  return Object.entries(sources).flatMap(([name, source]) => {
    const causes = servers
      .filter((server) => server.name === (source.server ?? server.name))
      .map((server) => explainRefusal(source, server));
    // A fetch that names no server needs only one that has its tool.
    if (causes.length === 0 || causes.includes(undefined)) return [];
    return `${RULES_FILE}:${source.line}: the fact "${name}" cannot be fetched: ${[...new Set(causes)].join('; ')}`;
  });
}

function listPinnedServers(project: string, dataFolder: string): PinnedServer[] {
  return listWrappedFiles(dataFolder)
    .flatMap((file) => (file.project === project ? file.servers : []))
    .flatMap((server) => {
      const pinned = readKnownServer(dataFolder, identifyServer(server, project))?.pinned ?? [];
      return pinned.length === 0 ? [] : { name: server.name, pinned };
    });
}

function explainRefusal({ tool }: FactSource, { name, pinned }: PinnedServer): string | undefined {
  const found = pinned.find((each) => each.name === tool);
  if (found !== undefined) return isReadingTool(found) ? undefined : `${name} does not declare that ${tool} only reads`;
  const reading = pinned.filter(isReadingTool).map((each) => each.name);
  if (reading.length === 0) return `${name} has no tool ${tool}, and none that only reads`;
  return `among the tools of ${name}, ${describeUnknownWord(tool, reading)}`;
}
