import { statSync } from 'node:fs';
import { join } from 'node:path';
import { listMatchingNames, toToolSubject } from '../../contract/dispatch/tool-subject.ts';
import { expandHome } from '../../files/home.ts';
import { SETTINGS_FILE } from '../../files/hook/folder.ts';
import { readOptionalText } from '../../files/read-file.ts';

export interface ServerSettings {
  /** Identifies the version of the configuration file. Missing without one. */
  readonly source?: string | undefined;
  /** The files of MANDATE_CONFIG and MANDATE_RULES, which agents must not change. */
  readonly configFile?: string | undefined;
  readonly rulesFile?: string | undefined;
  /** The names in approval rules and cooldowns. Only the server can decide about the MCP tools that they match. */
  readonly restricted: readonly string[];
  readonly notifiesDenials: boolean;
  /** Why the configuration keeps all questions in the inbox, or empty. */
  readonly inboxCause: string;
}

const UNSAVED: ServerSettings = {
  restricted: [],
  notifiesDenials: false,
  inboxCause: 'Mandate has to start and read its configuration first',
};

/** Returns the saved settings. They are outdated if this environment would start Mandate with another configuration. */
export function readServerSettings(hookFolder: string): ServerSettings & { readonly isOutdated: boolean } {
  const text = readOptionalText(join(hookFolder, SETTINGS_FILE));
  const saved = { ...UNSAVED, ...(JSON.parse(text || '{}') as Partial<ServerSettings>) };
  const source = identifyFile(expandHome(process.env['MANDATE_CONFIG'] ?? ''));
  return { ...saved, isOutdated: source !== undefined && source !== saved.source };
}

export function restrictsTool({ restricted }: ServerSettings, tool: string): boolean {
  return listMatchingNames(restricted, toToolSubject(tool)).length > 0;
}

/** Returns a text that changes with each edit of a file. */
export function identifyFile(file: string | undefined): string | undefined {
  if (!file) return undefined;
  const { ino, size, mtimeMs } = statSync(file, { throwIfNoEntry: false }) ?? {};
  return [ino, size, mtimeMs].join(' ');
}
