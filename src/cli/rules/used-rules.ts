import type { Config } from '../../config/config.ts';
import { findDataFolder } from '../../config/data-folder.ts';
import { listWrappedFiles } from '../../config/mcp/wrapped.ts';
import { getHomeFolder } from '../../files/home.ts';
import { findProjectFolder } from '../../judge/project.ts';
import { hasTeamHook } from '../agent/setup/client-settings.ts';
import { listFilesWithHooks } from '../setup/installed-hooks.ts';
import type { CallRules } from './call-rules.ts';

/** Returns whether this project has rules for runs, and no sign of a coding agent or a wrapped MCP server. */
export function hasOnlyRuns(files: readonly CallRules[], { dataFolder }: Config): boolean {
  const [own] = files;
  if (own === undefined || files.every(({ kinds }) => kinds === undefined)) return false;
  if (own.mode === 'shadow' || own.lines.some(({ builtIn, kind }) => !builtIn && kind !== 'tool')) return false;
  // Actions have another file, so this one was written for something else.
  if (own.kinds === undefined && own.file !== null) return false;

  const project = findProjectFolder(process.cwd());
  // A project's server has its own data folder, while MCP servers are usually wrapped in the default one.
  const dataFolders = [dataFolder, findDataFolder({ ...process.env, MANDATE_DATA: undefined })];
  if (dataFolders.some((folder) => listWrappedFiles(folder).length > 0)) return false;
  const folders = { project, home: getHomeFolder(), dataFolder, isShared: hasTeamHook(project) };
  return listFilesWithHooks([folders]).length === 0;
}

/** Leaves out what would apply to agents that don't exist. */
export function narrowToRuns(files: readonly CallRules[]): CallRules[] {
  return files.flatMap((file) => {
    const appliesTo = file.appliesTo.filter(
      (scope) => scope === 'actions' || (scope === 'tools' && file.agents.length > 0),
    );
    if (appliesTo.length === 0) return [];
    return { ...file, appliesTo, note: undefined };
  });
}
