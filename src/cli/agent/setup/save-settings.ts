import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Config } from '../../../config/config.ts';
import { findRequestChannel, LOG_CHANNEL } from '../../../contract/notification.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import { findRunningHookServer } from '../../../integrations/hook/hook-server.ts';
import {
  identifyFile,
  readServerSettings,
  SETTINGS_FILE,
  type ServerSettings,
} from '../../../integrations/hook/server-settings.ts';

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
    inboxCause: findConfiguredCause(config, isTrusted),
  };
  replaceFile(join(hookFolder, SETTINGS_FILE), JSON.stringify(settings));
}

function findConfiguredCause({ notifications }: Config, isTrusted: boolean): string {
  const { approvals, routes } = notifications;
  const channel = approvals.notify.find((name) => name !== LOG_CHANNEL) ?? findRequestChannel(routes);
  if (channel !== undefined) return `requests go to the channel ${channel}`;
  return isTrusted ? '' : 'approvers must sign in';
}

/**
 * Returns whether the saved settings are missing, or are an earlier release's copy of the same configuration. While a
 * server of that release runs, its copy stays and keeps questions in the inbox, because it tells hooks of no rejection.
 */
export function mayReplaceSettings(hookFolder: string, { configFile }: Config): boolean {
  if (!existsSync(join(hookFolder, SETTINGS_FILE))) return true;
  if (findRunningHookServer(hookFolder) !== undefined) return false;
  const { source, inboxCause } = readServerSettings(hookFolder);
  return inboxCause === undefined && source === identifyFile(configFile);
}
