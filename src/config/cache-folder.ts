import { join, resolve } from 'node:path';
import { expandHome, getHomeFolder } from '../files/home.ts';

/** Returns where downloads and builds are cached: MANDATE_CACHE, or `mandate` in the user's cache folder. */
export function getCacheFolder(env: NodeJS.ProcessEnv): string {
  if (env['MANDATE_CACHE']) return resolve(expandHome(env['MANDATE_CACHE']));
  if (env['XDG_CACHE_HOME']) return join(env['XDG_CACHE_HOME'], 'mandate');
  if (process.platform === 'darwin') return join(getHomeFolder(), 'Library', 'Caches', 'mandate');
  if (process.platform === 'win32')
    return join(env['LOCALAPPDATA'] ?? join(getHomeFolder(), 'AppData', 'Local'), 'mandate');
  return join(getHomeFolder(), '.cache', 'mandate');
}
