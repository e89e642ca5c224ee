import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { getCacheFolder } from '../../config/cache-folder.ts';
import { listWorkspaceFolders } from '../../files/workspaces.ts';
import { readConfig } from '../../config/config.ts';
import { followWrappedFiles } from '../../config/mcp/moved.ts';
import type { WrappedFile } from '../../config/mcp/wrapped.ts';
import { saveSharing } from '../../dev/sharing.ts';
import { getHomeFolder } from '../../files/home.ts';
import { findProjectFolder } from '../../integrations/coding-judge/local-context.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { RULES_FILE } from '../../rules/file.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import { hasTeamHook, type HookFile, type SetupFolders } from '../agent/setup/client-settings.ts';
import { readInstallation } from '../agent/setup/installation.ts';
import { explainKeptHook, undoInstallation } from '../agent/setup/undo.ts';
import { findStartingServerPid } from '../../integrations/hook/start-in-background.ts';
import { confirmChanges } from '../confirm.ts';
import { unwrapFiles } from '../mcp/unwrap.ts';
import { listFilesWithHooks } from './installed-hooks.ts';
import { findRunningPageServer } from './running-server.ts';
import { stopRunningServer } from './stop-server.ts';
import { formatFields } from '../output.ts';

type Row = readonly [label: string, text: string];

export function addUninstallCommand(program: Command): void {
  program
    .command('uninstall')
    .description('undo all hooks and MCP wrapping, and stop Mandate')
    .option('--yes', 'skip the confirmation')
    .addHelpText('after', '\nKeeps your data and rules files, and lists what is left.\n\nExample:\n  mandate uninstall')
    .action(uninstall);
}

async function uninstall({ yes = false }: { yes?: boolean }): Promise<void> {
  const config = readConfig(process.env);
  const { dataFolder } = config;
  const recorded = readInstallation(dataFolder).projects;
  // The record is gone if the data folder was deleted, and lacks a project that was renamed.
  const projects = [...new Set([...recorded, findProjectFolder(process.cwd())])].map((project): SetupFolders => ({
    project,
    home: getHomeFolder(),
    dataFolder,
    isShared: hasTeamHook(project),
  }));
  const hooks = listFilesWithHooks(projects);
  const wrapped = followWrappedFiles(
    dataFolder,
    projects.map(({ project }) => project),
  );
  const isRunning =
    (await findRunningPageServer(dataFolder)) !== undefined ||
    findStartingServerPid(join(dataFolder, HOOK_FOLDER)) !== undefined;
  const steps = [
    ...hooks.map((hook) => describeHookStep(hook, dataFolder)),
    ...wrapped.map(describeUnwrapStep),
    ...(isRunning ? [['stop Mandate', 'interrupts any running tasks'] as const] : []),
  ];
  if (steps.length === 0) print('Nothing to undo: Mandate is not running, and has no hooks or wrapped settings here.');
  else {
    printRows(steps);
    if (!yes && !(await confirmChanges('Uninstall?'))) return;
    // Settings come first, because a hook or a wrapped server would start Mandate again.
    for (const folders of projects) undoInstallation(folders, { isLeaving: true });
    unwrapFiles(wrapped, dataFolder);
    if (await stopRunningServer(config)) print('Mandate is stopped.');
  }
  saveSharing(dataFolder, undefined);
  const lost = recorded.filter((project) => !existsSync(project));
  printRemains(dataFolder, projects, lost);
}

function describeHookStep(hook: HookFile, dataFolder: string): Row {
  const reason = explainKeptHook(hook, dataFolder);
  return reason === undefined ? ['remove the hook', hook.file] : ['keep the hook', `${hook.file} (${reason})`];
}

function describeUnwrapStep({ file, local, project }: WrappedFile): Row {
  if (local === undefined && !existsSync(project)) return ['keep MCP servers', `${file} (its project was not found)`];
  return ['unwrap MCP servers', local?.file ?? file];
}

function printRemains(dataFolder: string, projects: readonly SetupFolders[], lost: readonly string[]): void {
  const places = [
    ['data: ledger, requests, tasks', dataFolder] as const,
    ...listWorkspaceFolders(dataFolder)
      .slice(1)
      .map((folder) => ['task clones', folder] as const),
    ['cache: Temporal, task tools', getCacheFolder(process.env)] as const,
    ...projects.map(({ project }) => ['rules', join(project, RULES_FILE)] as const),
  ];
  const hooks = listFilesWithHooks(projects);
  print('\nLeft in place:');
  printRows([
    ...hooks.map(({ file }) => ['hook', file] as const),
    ...places.filter(([, place]) => existsSync(place)),
    ['the CLI', 'remove it with: npm uninstall --global mandate'],
  ]);
  if (hooks.length > 0) print('Remove these hooks before you delete the data folder, or they will deny every call.');
  for (const project of lost)
    print(`${project} was not found. If it has moved, run this in its new location: mandate uninstall`);
}

function printRows(rows: readonly Row[]): void {
  const lines = formatFields(rows.map(([label, text]) => [`  ${label}`, escapeControls(text)]));
  process.stdout.write(`${lines}\n`);
}

function print(text: string): void {
  process.stdout.write(`${text.split('\n').map(escapeControls).join('\n')}\n`);
}
