import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ADAPTERS } from '../../../adapters/adapters.ts';
import type { AgentClient } from '../../../contract/coding-clients.ts';
import { errorMessage } from '../../../contract/text.ts';
import { getClientFolder } from '../../../files/client-places.ts';
import { containsMandateHook, HOOK_FOLDER } from '../../../judge/hook/folder.ts';
import { DEFAULT_RULES, type RuleSet } from '../../../judge/rule-set.ts';
import {
  hasSharedHook,
  hasTeamHook,
  listHookFiles,
  listInstalledClients,
  readSettings,
  type SetupFolders,
} from '../setup/client-settings.ts';

/** What is wrong with the hook of a client. */
export interface HookFault {
  readonly detail: string;
  readonly todo: string;
  /** An `outdated` hook still judges calls. With any other fault, the client has no rules. */
  readonly kind: 'missing' | 'outdated' | 'broken';
}

export interface ClientHook {
  readonly client: AgentClient;
  /** Where the client has a hook of Mandate, current or not. */
  readonly place?: 'project' | 'home' | undefined;
  readonly fault?: HookFault | undefined;
  /** Whether neither this client nor the project was ever given a hook, so that a missing one is no problem. */
  readonly isUnused: boolean;
}

type Folders = Omit<SetupFolders, 'isShared'>;

const INIT = 'run: mandate init';

/** Reads the files of each installed client, and starts nothing. `rules` are those of the project's file, if it has one. */
export function listClientHooks(folders: Folders, rules: RuleSet | undefined): ClientHook[] {
  const hooks = listInstalledClients(folders.home, folders.project).map((client) => readHook(client, folders));
  // Most clients have one hook for all projects, so only the rules tell what this project uses.
  const wantsHooks = hooks.some(
    ({ place }) => place === 'project' || (place === 'home' && rules !== undefined && !isForToolsOnly(rules)),
  );
  return hooks.map((hook) => ({
    ...hook,
    isUnused: !wantsHooks && hook.place === undefined && hook.fault?.kind === 'missing',
  }));
}

function readHook(client: AgentClient, given: Folders): Omit<ClientHook, 'isUnused'> {
  try {
    const folders = { ...given, isShared: hasTeamHook(given.project) };
    const fault = findHookFault(client, folders);
    if (fault?.kind === 'broken') return { client, fault };
    const files = listHookFiles(client, folders).filter(({ file }) => containsMandateHook(readSettings(file) ?? ''));
    const place = files.length === 0 ? undefined : files.every(({ isUsers }) => isUsers) ? 'home' : 'project';
    return { client, place, fault };
  } catch (error) {
    return {
      client,
      fault: { detail: `a settings file ${errorMessage(error)}`, todo: 'correct the file', kind: 'broken' },
    };
  }
}

/** Returns whether the user's own lines are all about tools, as in a project that uses only `govern` or MCP. */
function isForToolsOnly({ lines }: RuleSet): boolean {
  const own = lines.filter((line) => !DEFAULT_RULES.lines.includes(line) && line.text !== 'unreadable');
  return own.length > 0 && own.every(({ kind }) => kind === 'tool');
}

/** Returns undefined if the files of a client have the current hook, turned on. */
function findHookFault(client: AgentClient, folders: SetupFolders): HookFault | undefined {
  let outdated: HookFault | undefined;
  for (const { file, addHook } of listHookFiles(client, folders)) {
    try {
      const text = readSettings(file);
      if (addHook(text) === text) continue;
      if (!stillJudges(text ?? '', client, folders.dataFolder))
        return { detail: `the hook in ${file} is missing or outdated`, todo: INIT, kind: 'missing' };
      outdated ??= { detail: `the hook in ${file} is not that of this version`, todo: INIT, kind: 'outdated' };
    } catch (error) {
      return { detail: `${file} cannot be used: ${errorMessage(error)}`, todo: 'correct the file', kind: 'broken' };
    }
  }
  const file = findSwitchedOff(client, folders);
  if (file === undefined) return outdated;
  return { detail: `${file} turns hooks off`, todo: 'remove that setting', kind: 'broken' };
}

/** Returns whether settings pass calls, and not only events, to the hook's script in this data folder. */
function stillJudges(text: string, client: AgentClient, dataFolder: string): boolean {
  const passesCalls = new RegExp(String.raw`/${HOOK_FOLDER}/hook\.\w+[\\'", ]+${client}\b(?! event)`).test(text);
  const isThisFolder = text.includes(dataFolder) || hasSharedHook(text);
  return passesCalls && isThisFolder && existsSync(join(dataFolder, HOOK_FOLDER, 'hook.sh'));
}

function findSwitchedOff(client: AgentClient, { project, home }: SetupFolders): string | undefined {
  const { inProject = [], ofUser = [], pattern, off } = ADAPTERS[client].check?.offSwitch ?? {};
  const folder = getClientFolder(client, process.env, home);
  for (const file of [...inProject.map((name) => join(project, name)), ...ofUser.map((name) => join(folder, name))]) {
    const [, value] = pattern?.exec(readSettings(file) ?? '') ?? [];
    if (value !== undefined) return value === off ? file : undefined;
  }
  return undefined;
}
