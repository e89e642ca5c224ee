import { readdirSync, statSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { getClientFolder, type Env } from '../../../files/client-places.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { findRepository, listParents } from '../../../judge/project.ts';
import { tryParseJson } from '../../../values/json.ts';

// A hook for the event PermissionRequest can answer Claude Code's question in place of the person.

const MANAGED_FOLDERS = [
  '/etc/claude-code',
  '/Library/Application Support/ClaudeCode',
  'C:/Program Files/ClaudeCode',
] as const;
const SETTINGS = ['settings.json', 'settings.local.json'];
// Their files can declare hooks in their front matter.
const DEFINITIONS = ['agents', 'commands', 'skills'];
const MAX_DEPTH = 3;
const HOOK = /\bPermissionRequest["']?\s*:/;
const FRONT_MATTER = /^---[^]*?\n---/;
const BRINGS_HOOKS = /(?:^|\s)(--(?:settings|managed-settings|agents|plugin-(?:dir|url)|permission-prompt-tool))\b/;
const PS_TIMEOUT_MS = 2_000;

/** Returns the file, option or plugin through which another hook could answer a question about a call in `folders`. */
export function findAnsweringHook(folders: readonly string[], env: Env): string | undefined {
  const userFolder = getClientFolder('claude', env);
  const own = [...new Set([userFolder, ...folders.flatMap(listProjectFolders)])];
  const settings = [
    ...own.flatMap((folder) => SETTINGS.map((name) => join(folder, name))),
    join(userFolder, 'remote-settings.json'),
    ...MANAGED_FOLDERS.flatMap((folder) => listFiles(folder)),
  ];
  const plugins = listEnabledPlugins(settings).map((name) => ({ name, paths: findPlugin(name, userFolder) }));
  const searched = [
    ...own.flatMap((folder) => DEFINITIONS.map((name) => join(folder, name))),
    ...plugins.flatMap(({ paths }) => paths),
    ...(env['CLAUDE_CODE_PLUGIN_DIRS']?.split(delimiter) ?? []),
  ];
  const file = [...settings, ...searched.flatMap((folder) => listFiles(folder))].find(declaresHook);
  const unknown = plugins.find(({ paths }) => paths.length === 0);
  const option = BRINGS_HOOKS.exec(readCommandLine(env['CLAUDE_PID'] ?? ''))?.[1];
  return file ?? (unknown && `the plugin ${unknown.name}`) ?? (option && `the option ${option}`);
}

/** Claude Code also reads the skills and agents of the folders above, and in a worktree the main checkout's settings. */
function listProjectFolders(folder: string): string[] {
  const main = findRepository(folder)?.main ?? folder;
  return [...listParents(folder), main].map((each) => join(each, '.claude'));
}

function declaresHook(file: string): boolean {
  const text = readOptionalText(file);
  return HOOK.test(file.endsWith('.md') ? (FRONT_MATTER.exec(text)?.[0] ?? '') : text);
}

function listFiles(path: string, depth = 0): string[] {
  try {
    if (!statSync(path).isDirectory()) return /\.(?:json|md)$/.test(path) ? [path] : [];
    if (depth === MAX_DEPTH || ['node_modules', '.git'].includes(basename(path))) return [];
    return readdirSync(path).flatMap((name) => listFiles(join(path, name), depth + 1));
  } catch {
    // Claude Code cannot read it either.
    return [];
  }
}

function listEnabledPlugins(settings: readonly string[]): string[] {
  return settings.flatMap((file) => {
    const plugins = readJson<{ enabledPlugins: Record<string, unknown> }>(file).enabledPlugins ?? {};
    return Object.keys(plugins).filter((name) => plugins[name] !== false);
  });
}

function findPlugin(name: string, userFolder: string): string[] {
  const file = join(userFolder, 'plugins', 'installed_plugins.json');
  const installed = readJson<{ plugins: Record<string, { installPath?: string }[]> }>(file).plugins?.[name];
  return [installed ?? []].flat().flatMap(({ installPath }) => installPath ?? []);
}

function readJson<Shape>(file: string): Partial<Shape> {
  return tryParseJson(readOptionalText(file)) ?? {};
}

/** Returns an empty text on Windows, which has no quick way to read it. */
function readCommandLine(pid: string): string {
  if (!/^\d+$/.test(pid) || process.platform === 'win32') return '';
  if (process.platform === 'linux') return readOptionalText(`/proc/${pid}/cmdline`).replaceAll('\0', ' ');
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  return spawnSync('ps', ['-ww', '-o', 'args=', '-p', pid], { encoding: 'utf8', timeout: PS_TIMEOUT_MS }).stdout ?? '';
}
