import { access, constants, mkdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { expandHome, getHomeFolder } from '../files/home.ts';
import { BadConfiguration } from './configuration-errors.ts';

/** Returns MANDATE_DATA, or `mandate` in the user's folder for data. */
export function findDataFolder(env: NodeJS.ProcessEnv): string {
  return path.resolve(env['MANDATE_DATA'] ? expandHome(env['MANDATE_DATA']) : getDefaultDataFolder(env));
}

function getDefaultDataFolder(env: NodeJS.ProcessEnv): string {
  const home = getHomeFolder();
  switch (process.platform) {
    case 'darwin':
      return path.join(home, 'Library', 'Application Support', 'mandate');
    case 'win32':
      return path.join(env['LOCALAPPDATA'] ?? path.join(home, 'AppData', 'Local'), 'mandate');
    default:
      return path.join(env['XDG_DATA_HOME'] ?? path.join(home, '.local', 'share'), 'mandate');
  }
}

/**
 * Creates the data folder with access for this user only, or checks that an existing one is writable. Calls `warn` if
 * other users can read it. Throws {@link BadConfiguration}.
 */
export async function prepareDataFolder(
  folder: string,
  warn: (line: string) => void,
  hasAgentUser = false,
): Promise<void> {
  try {
    await mkdir(folder, { recursive: true, mode: getPrivateMode(hasAgentUser) });
    await access(folder, constants.W_OK | constants.X_OK);
  } catch (cause) {
    throw createUnusableDataFolderError(folder, cause);
  }
  const { todo } = await checkDataFolderIsPrivate(folder, hasAgentUser);
  if (todo !== undefined) warn(todo);
}

/**
 * Returns in `todo` how to protect a data folder that other users can read. Throws {@link BadConfiguration} if the
 * folder is missing or a file.
 */
export async function checkDataFolderIsPrivate(
  folder: string,
  hasAgentUser: boolean,
): Promise<{ readonly todo?: string }> {
  const found = await stat(folder).catch((cause: unknown) => {
    throw createUnusableDataFolderError(folder, cause);
  });
  if (!found.isDirectory()) throw createUnusableDataFolderError(folder, new Error('it is a file'));
  // Others may enter the folder, because agents can run as another user.
  if (process.platform === 'win32' || (found.mode & 0o066) === 0) return {};
  const mode = (found.mode & 0o777).toString(8);
  return {
    todo: `Other users can read the data folder ${folder} (mode ${mode}). Protect the folder with: chmod ${getPrivateMode(hasAgentUser).toString(8)} ${folder}`,
  };
}

/** The agents' user must pass through the folder to reach its workspaces. */
function getPrivateMode(hasAgentUser: boolean): number {
  return hasAgentUser ? 0o711 : 0o700;
}

function createUnusableDataFolderError(folder: string, cause: unknown): BadConfiguration {
  const why = cause instanceof Error ? cause.message : String(cause);
  return new BadConfiguration(
    `The data folder ${folder} cannot be used: ${why}. Set MANDATE_DATA to a folder that this user can write to.`,
    { cause },
  );
}
