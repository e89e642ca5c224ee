import { readKnownServer } from '../../config/mcp/files.ts';
import { followWrappedFiles } from '../../config/mcp/moved.ts';
import { identifyServer } from '../../config/mcp/wrapped.ts';
import { isReadingName } from '../../contract/reading-name.ts';
import { listToolGlobs, toServerName } from '../../contract/tool-name.ts';
import { planFacts } from '../../judge/facts/plan.ts';
import type { FactSource, NamedSource } from '../../judge/facts/source.ts';
import { adviseOnUnmarked } from '../../judge/facts/unmarked.ts';
import type { Finding } from '../../rules/lint/lint.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { isReadingTool } from '../../integrations/mcp/judgement.ts';
import { listPaths } from '../../policy/run/condition.ts';
import { describeUnknownWord } from '../../rules/fields.ts';
import { listProjectFolders } from '../mcp/target.ts';
import { listStrings } from '../../values/list-strings.ts';
import { listUnwrapped } from './unwrapped-facts.ts';

interface PinnedServer {
  readonly name: string;
  readonly pinned: NonNullable<ReturnType<typeof readKnownServer>>['pinned'];
}

/** Returns a warning for each fact of a project that cannot be fetched on this machine. */
export function warnAboutFetches(
  loaded: LoadedRules,
  project: string,
  dataFolder: string,
  kinds: readonly string[] = [],
): Finding[] {
  const sources = loaded.rules.factSources;
  // Beside a mistake, the facts are those of an earlier version.
  if (sources === undefined || loaded.faults !== undefined) return [];
  const servers = listPinnedServers(project, dataFolder);
  // A kind looks up its own facts, and wrapping a run's MCP server wouldn't give it any.
  const ofRuns = kinds.map((kind) => kind.replace(/\/.*/, '/'));
  const isForRuns = (glob: string): boolean => ofRuns.includes(toServerName(glob).replace(/\/.*/, '/'));
  const lines = loaded.rules.lines.filter(({ text }) => !listToolGlobs(text).every(isForRuns));
  const rules = { ...loaded.rules, lines };
  return Object.entries(sources).flatMap(([name, source]) => {
    const causes = servers
      .filter((server) => server.name === (source.server ?? server.name))
      .map((server) => explainRefusal(source, server, loaded) ?? findUnknownInput({ ...source, name }, server, loaded));
    // A fetch that names no server needs only one that has its tool.
    const refusals = causes.includes(undefined) ? [] : causes;
    const all = new Set([...refusals, ...listUnwrapped({ ...source, name }, rules, project, dataFolder)]);
    if (all.size === 0) return [];
    return { line: source.line, message: `the fact "${name}" cannot be fetched: ${[...all].join('; ')}` };
  });
}

function listPinnedServers(project: string, dataFolder: string): PinnedServer[] {
  const folders = listProjectFolders(project);
  return followWrappedFiles(dataFolder, folders)
    .filter((file) => folders.includes(file.project))
    .flatMap((file) =>
      file.servers.map((server) => ({
        name: server.name,
        pinned: readKnownServer(dataFolder, identifyServer(server, file.project))?.pinned ?? [],
      })),
    )
    .filter(({ pinned }) => pinned.length > 0);
}

function explainRefusal(
  { tool, with: given }: FactSource,
  { name, pinned }: PinnedServer,
  loaded: LoadedRules,
): string | undefined {
  const found = pinned.find((each) => each.name === tool);
  if (found === undefined) {
    const reading = pinned.map((each) => each.name).filter(isReadingName);
    if (reading.length === 0) return `${name} has no tool ${tool}, and none that only reads`;
    return `among the tools of ${name}, ${describeUnknownWord(tool, reading)}`;
  }
  const remedy = isReadingTool(found) ? undefined : adviseOnUnmarked(name, tool, loaded);
  if (remedy !== undefined) return `${name} does not mark ${tool} as read-only. If it only reads, ${remedy}`;
  return findUnknownArgument(Object.keys(given), [found]);
}

/** A misspelt argument makes a fact missing without any error. Only one of the tools that need the fact must have it. */
function findUnknownInput(
  source: NamedSource,
  { name, pinned }: PinnedServer,
  loaded: LoadedRules,
): string | undefined {
  const readers = pinned.filter((tool) => planFacts(loaded, name, tool.name)?.sources[source.name] !== undefined);
  const expressions = listStrings([source.each ?? [], source.with]);
  const names = expressions.flatMap((each) => listPaths(each, 'input').flatMap((path) => path.slice(0, 1)));
  return findUnknownArgument(names, readers);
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
