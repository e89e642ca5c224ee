import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import { listMatchingNames, toToolSubject } from '../../contract/dispatch/tool-subject.ts';
import { expandHome } from '../../files/home.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { replaceFile } from '../../files/replace-file.ts';

/** The file, in the folder of the hooks, with the part of Mandate's configuration that concerns their calls. */
const SETTINGS_FILE = 'settings.json';

export interface ServerSettings {
  /** Identifies the version of the configuration file. Missing without one. */
  readonly source?: string | undefined;
  /** The names in approval rules and cooldowns. Only the server can decide about the MCP tools that they match. */
  readonly restricted: readonly string[];
  readonly notifiesDenials: boolean;
  /** Why the configuration keeps all questions in the inbox, or empty. An earlier release did not save this. */
  readonly inboxCause?: string;
}

/** Saves the settings for the hooks, which cannot afford to load the configuration's schemas for each call. */
export function saveServerSettings(hookFolder: string, config: Config, isTrusted: boolean): void {
  const { approvalRules, hardening, notifications, configFile } = config;
  const cooldowns = [hardening, hardening?.perAgent].flatMap((limits) =>
    Object.entries(limits?.cooldown?.byTool ?? {}).filter(([, seconds]) => seconds !== 0),
  );
  const settings: ServerSettings = {
    source: identifyFile(configFile),
    restricted: [...Object.keys(approvalRules), ...cooldowns.map(([name]) => name)],
    notifiesDenials: (notifications.routes.calls_denied ?? []).length > 0,
    inboxCause: findInboxCause(config, isTrusted),
  };
  replaceFile(join(hookFolder, SETTINGS_FILE), JSON.stringify(settings));
}

function findInboxCause({ notifications }: Config, isTrusted: boolean): string {
  const [channel] = notifications.approvals.notify.filter((name) => name !== 'log');
  if (channel !== undefined) return `requests go to the channel ${channel}`;
  return isTrusted ? '' : 'approvers must sign in';
}

/** Returns whether the saved settings are missing, or are an earlier release's copy of the same configuration. */
export function mayReplaceSettings(hookFolder: string, { configFile }: Config): boolean {
  if (!existsSync(join(hookFolder, SETTINGS_FILE))) return true;
  const { source, inboxCause } = readServerSettings(hookFolder);
  return inboxCause === undefined && source === identifyFile(configFile);
}

/** Returns the saved settings. They are outdated if this environment would start Mandate with another configuration. */
export function readServerSettings(hookFolder: string): ServerSettings & { readonly isOutdated: boolean } {
  const text = readOptionalText(join(hookFolder, SETTINGS_FILE));
  const saved = text === '' ? { restricted: [], notifiesDenials: false } : (JSON.parse(text) as ServerSettings);
  const source = identifyFile(expandHome(process.env['MANDATE_CONFIG'] ?? ''));
  return { ...saved, isOutdated: source !== undefined && source !== saved.source };
}

export function restrictsTool({ restricted }: ServerSettings, tool: string): boolean {
  return listMatchingNames(restricted, toToolSubject(tool)).length > 0;
}

function identifyFile(file: string | undefined): string | undefined {
  if (!file) return undefined;
  const { ino, size, mtimeMs } = statSync(file, { throwIfNoEntry: false }) ?? {};
  return [ino, size, mtimeMs].join(' ');
}
