import { existsSync } from 'node:fs';
import { cp, readdir } from 'node:fs/promises';
import path from 'node:path';
import { z } from 'zod';
import { getClientFolder, type Env } from '../../../files/client-places.ts';
import { getHomeFolder } from '../../../files/home.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { findRepository, listParents } from '../../../judge/project.ts';
import type { ClientTurn } from '../shared/task.ts';
import { listKeys, mirrorFolder, withNames, readJsonSettings, recreateFile } from '../shared/user-files.ts';

const Rules = z.array(z.string()).catch([]);
const Settings = z
  .object({
    permissions: z.object({ deny: Rules, ask: Rules }).catch({ deny: [], ask: [] }),
    sandbox: z.object({ enabled: z.boolean() }).catch({ enabled: false }),
  })
  .catch({ permissions: { deny: [], ask: [] }, sandbox: { enabled: false } });
const State = z.looseObject({ projects: z.record(z.string(), z.looseObject({})).catch({}) }).catch({ projects: {} });

export const getStateFile = (env: Env): string =>
  path.join(env['CLAUDE_CONFIG_DIR'] || (env['HOME'] ?? getHomeFolder()), '.claude.json');
const toProjectName = (folder: string): string => folder.replaceAll(/[^A-Za-z\d]/g, '-');

/**
 * Fills a private folder for Claude Code with the user's settings, instructions, skills and subagents. It writes shell
 * snapshots, sessions and memories there, which a session outside the sandbox would otherwise load. Returns what the
 * folder links to.
 */
export async function mirrorClaudeFolder(
  { env, tree, checkout, session }: ClientTurn,
  mirror: string,
): Promise<string[]> {
  const own = getClientFolder('claude', env);
  const main = findRepository(checkout)?.main ?? checkout;
  if (!existsSync(mirror)) {
    // A task of release 0.2.0 has its session in the user's folder.
    const names = await readdir(path.join(own, 'projects')).catch(() => []);
    const kept = [
      [`${toProjectName(main)}/memory`, `${toProjectName(tree)}/memory`],
      ...(session === undefined ? [] : names.map((name) => [`${name}/${session}.jsonl`])),
    ];
    for (const [from = '', to = from] of kept)
      if (existsSync(path.join(own, 'projects', from)))
        await cp(path.join(own, 'projects', from), path.join(mirror, 'projects', to), { recursive: true });
  }
  const linked = await mirrorFolder(own, mirror, {
    link: /^(?:.*\.md|\.credentials\.json|agents|commands|hooks|output-styles|plugins|rules|skills)$/,
    copy: /^(?:settings|remote-settings|policy-limits)\.json$/,
  });
  const { mcpServers: _servers, projects, ...state } = State.parse(readJsonSettings(getStateFile(env)));
  const { mcpServers: _own, ...project } = projects[main] ?? {};
  await recreateFile(path.join(mirror, '.claude.json'), JSON.stringify({ ...state, projects: { [tree]: project } }));
  return linked;
}

/** Returns the settings that apply to a session in the checkout, also those that are not committed or not pushed. */
function readAllSettings(env: Env, checkout: string): z.infer<typeof Settings>[] {
  const { root = checkout, main = root } = findRepository(checkout) ?? {};
  const files = [...new Set([checkout, root, main])].flatMap((folder) =>
    ['settings.json', 'settings.local.json'].map((name) => path.join(folder, '.claude', name)),
  );
  return [path.join(getClientFolder('claude', env), 'settings.json'), ...files].map((file) =>
    Settings.parse(readJsonSettings(file)),
  );
}

/**
 * Returns the user's restrictions for the command line, where the agent cannot remove them. A rule that names the
 * checkout applies to the clone too.
 */
export function readRestrictions({ env, checkout, tree }: ClientTurn): Record<'deny' | 'ask', string[]> {
  const root = findRepository(checkout)?.root ?? checkout;
  const spellings = [`(/${root}/`, `(~/${path.relative(env['HOME'] ?? getHomeFolder(), root)}/`];
  const move = (rule: string): string[] => spellings.map((each) => rule.replace(each, () => `(/${tree}/`));
  const all = readAllSettings(env, checkout);
  const collect = (verdict: 'deny' | 'ask'): string[] => [
    ...new Set(all.flatMap(({ permissions }) => permissions[verdict]).flatMap((rule) => [rule, ...move(rule)])),
  ];
  return { deny: collect('deny'), ask: collect('ask') };
}

/** Returns the instructions in the folders above a checkout, which are not above its clone. */
export function readOuterInstructions({ checkout, tree }: ClientTurn): string {
  const texts: string[] = [];
  const root = findRepository(checkout)?.root ?? checkout;
  for (const folder of listParents(root).slice(1)) {
    if (tree.startsWith(path.join(folder, '/'))) break;
    for (const file of ['CLAUDE.local.md', 'CLAUDE.md'].map((name) => path.join(folder, name))) {
      const text = readOptionalText(file);
      if (text !== '') texts.unshift(`The user's instructions in ${file}:\n\n${text}`);
    }
  }
  return texts.join('\n\n');
}

export function listLeftOut(env: Env, checkout: string, isSandboxed: boolean): string[] {
  const { root = checkout, main = root } = findRepository(checkout) ?? {};
  const state = State.parse(readJsonSettings(getStateFile(env)));
  const sources = [state, state.projects[main], readJsonSettings(path.join(root, '.mcp.json'))];
  const hasSandbox = isSandboxed && readAllSettings(env, checkout).some(({ sandbox }) => sandbox.enabled);
  return [
    withNames(
      'MCP servers',
      sources.flatMap((each) => listKeys(each, 'mcpServers')),
    ),
    'web search and fetch',
    'the !`commands` that skills run as they load',
    ...(hasSandbox ? ["the settings of Claude Code's own sandbox"] : []),
  ];
}
