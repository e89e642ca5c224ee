import { join } from 'node:path';
import { errorMessage } from '../../../contract/text.ts';
import type { AgentClient } from '../../../judge/hook/message.ts';
import { getClientFolder } from '../../../files/client-places.ts';
import { listHookFiles, readSettings } from '../setup/client-settings.ts';
import type { SetupFolders } from '../setup/client-settings.ts';

/** Why a client has no rules. `isMissing` is true if `mandate init` is all that it needs. */
export interface HookFault {
  readonly detail: string;
  readonly todo: string;
  readonly isMissing?: true;
}

/** A setting that turns all hooks off: its files in the repository and the user's folder, in order of precedence. */
interface Switch {
  readonly inProject: readonly string[];
  readonly ofUser: readonly string[];
  /** Finds the value. */
  readonly pattern: RegExp;
  readonly off: string;
}

const DISABLE_ALL = { pattern: /"disableAllHooks"\s*:\s*(\w+)/, off: 'true' };

const SWITCHES: Readonly<Partial<Record<AgentClient, Switch>>> = {
  claude: {
    inProject: ['.claude/settings.local.json', '.claude/settings.json'],
    ofUser: ['settings.json'],
    ...DISABLE_ALL,
  },
  codex: {
    inProject: ['.codex/config.toml'],
    ofUser: ['config.toml'],
    pattern: /^[ \t]*(?:features\.)?(?:codex_)?hooks\s*=\s*(true|false)/m,
    off: 'false',
  },
  gemini: {
    inProject: ['.gemini/settings.json'],
    ofUser: ['settings.json'],
    pattern: /"hooksConfig"\s*:\s*\{[^{}]*"enabled"\s*:\s*(\w+)/,
    off: 'false',
  },
  copilot: {
    inProject: ['.github/copilot/settings.local.json', '.github/copilot/settings.json'],
    ofUser: ['settings.json', 'config.json'],
    ...DISABLE_ALL,
  },
};

/** Reads the files of a client, and starts nothing. Returns undefined if they have the current hook, turned on. */
export function findHookFault(client: AgentClient, folders: SetupFolders): HookFault | undefined {
  for (const { file, addHook } of listHookFiles(client, folders)) {
    try {
      const text = readSettings(file);
      if (addHook(text) !== text)
        return { detail: `the hook in ${file} is missing or outdated`, todo: 'run: mandate init', isMissing: true };
    } catch (error) {
      return { detail: `${file} cannot be used: ${errorMessage(error)}`, todo: 'correct the file' };
    }
  }
  const file = findSwitchedOff(client, folders);
  return file === undefined ? undefined : { detail: `${file} turns hooks off`, todo: 'remove that setting' };
}

function findSwitchedOff(client: AgentClient, { project, home }: SetupFolders): string | undefined {
  const { inProject = [], ofUser = [], pattern, off } = SWITCHES[client] ?? {};
  const folder = getClientFolder(client, process.env, home);
  for (const file of [...inProject.map((name) => join(project, name)), ...ofUser.map((name) => join(folder, name))]) {
    const [, value] = pattern?.exec(readSettings(file) ?? '') ?? [];
    if (value !== undefined) return value === off ? file : undefined;
  }
  return undefined;
}
