import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isTrustedNamespace, type Config } from '../../../config/config.ts';
import type { AccessSettings } from '../../../store/approval/access-settings.ts';
import { findMissingStorePath, withBareStore } from '../../access/store.ts';
import { HOOK_FOLDER } from '../../../integrations/hook/hook-server.ts';
import { SETTINGS_FILE } from '../../../files/hook/folder.ts';
import { saveServerSettings } from './save-settings.ts';
import { fetchTeamCopy } from './team.ts';

/** Gives new hooks the settings and the stops that they need while Mandate is not running. */
export async function informHooks(config: Config): Promise<void> {
  const hookFolder = join(config.dataFolder, HOOK_FOLDER);
  await fetchTeamCopy(hookFolder);
  const access = await refreshStops(config);
  // A server may have run with another configuration than this shell has.
  if (!existsSync(join(hookFolder, SETTINGS_FILE)))
    saveServerSettings(hookFolder, config, isTrustedNamespace(config, process.env, access));
}

/** Returns the settings of the last workers, if there were any. */
async function refreshStops(config: Config): Promise<AccessSettings | undefined> {
  // In a project's shell, DATABASE_URL often names the database of that project.
  const local = { ...config, databaseUrl: undefined };
  if (findMissingStorePath(local) !== undefined) return undefined;
  return withBareStore(local, async (store) => {
    // Stored stops must reach the hooks even if the database isn't migrated yet.
    await store.hookCopy.refresh().catch(async () => {
      await store.migrate();
      await store.hookCopy.refresh();
    });
    return store.accessSettings.get();
  });
}
