import { join } from 'node:path';
import type { Config } from '../../../config/config.ts';
import { findRequestChannel, LOG_CHANNEL } from '../../../contract/notification.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import { identifyFile, type ServerSettings } from '../../../integrations/hook/server-settings.ts';
import { SETTINGS_FILE } from '../../../files/hook/folder.ts';

/** Saves the settings for the hooks, which cannot afford to load the configuration's schemas for each call. */
export function saveServerSettings(hookFolder: string, config: Config, isTrusted: boolean): void {
  const { approvalRules, hardening, notifications, configFile, rulesFile } = config;
  const cooldowns = [hardening, hardening?.perAgent].flatMap((limits) =>
    Object.entries(limits?.cooldown?.byTool ?? {}).filter(([, seconds]) => seconds !== 0),
  );
  const settings: ServerSettings = {
    source: identifyFile(configFile),
    configFile,
    rulesFile,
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
