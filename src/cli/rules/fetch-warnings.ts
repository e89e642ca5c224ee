import { readKnownServer } from '../../config/mcp/files.ts';
import { identifyServer, listWrappedFiles } from '../../config/mcp/wrapped.ts';
import type { NamedSource } from '../../judge/facts/gather.ts';
import { planFacts } from '../../judge/facts/plan.ts';
import type { Arguments, FactSource } from '../../judge/facts/source.ts';
import { RULES_FILE } from '../../judge/project.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { isReadingTool } from '../../mcp/judgement.ts';
import { listPaths } from '../../policy/run/condition.ts';
import { describeUnknownWord } from '../../rules/fields.ts';

interface PinnedServer {
  readonly name: string;
  readonly pinned: NonNullable<ReturnType<typeof readKnownServer>>['pinned'];
}

/** Returns a warning for each fact that the wrapped servers of a project cannot deliver. */
export function warnAboutFetches(loaded: LoadedRules, project: string, dataFolder: string): string[] {
  const sources = loaded.rules.factSources;
  // Beside a mistake, the facts are those of an earlier version.
  if (sources === undefined || loaded.faults !== undefined) return [];
  const servers = listPinnedServers(project, dataFolder);
  return Object.entries(sources).flatMap(([name, source]) => {
    const causes = servers
      .filter((server) => server.name === (source.server ?? server.name))
      .map((server) => explainRefusal(source, server) ?? findUnknownInput({ ...source, name }, server, loaded));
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

function explainRefusal({ tool, with: given }: FactSource, { name, pinned }: PinnedServer): string | undefined {
  const found = pinned.find((each) => each.name === tool);
  if (found !== undefined && !isReadingTool(found)) return `${name} does not declare that ${tool} only reads`;
  if (found !== undefined) return findUnknownArgument(Object.keys(given), [found]);
  const reading = pinned.filter(isReadingTool).map((each) => each.name);
  if (reading.length === 0) return `${name} has no tool ${tool}, and none that only reads`;
  return `among the tools of ${name}, ${describeUnknownWord(tool, reading)}`;
}

/** A misspelt argument makes a fact missing without any error. Only one of the tools that need the fact must have it. */
function findUnknownInput(
  source: NamedSource,
  { name, pinned }: PinnedServer,
  loaded: LoadedRules,
): string | undefined {
  const readers = pinned.filter((tool) => planFacts(loaded, name, tool.name)?.sources[source.name] !== undefined);
  const expressions = listExpressions([source.each ?? [], source.with]);
  const names = expressions.flatMap((each) => listPaths(each, 'input').flatMap((path) => path.slice(0, 1)));
  return findUnknownArgument(names, readers);
}

function listExpressions(template: Arguments): string[] {
  if (typeof template === 'string') return [template];
  return typeof template === 'object' ? Object.values(template).flatMap(listExpressions) : [];
}

function findUnknownArgument(names: readonly string[], tools: PinnedServer['pinned']): string | undefined {
  const declared = tools.map(({ inputSchema }) => Object.keys(inputSchema?.properties ?? {}));
  // A tool that declares no arguments may take any.
  if (declared.length === 0 || declared.some((each) => each.length === 0)) return undefined;
  const known = [...new Set(declared.flat())];
  const unknown = names.find((name) => !known.includes(name));
  const owners = tools.map(({ name }) => name).join(' and ');
  return unknown && `among the arguments of ${owners}, ${describeUnknownWord(unknown, known)}`;
}
