import { join } from 'node:path';
import { CODING_CLIENTS, type AgentClient, type Place } from '../contract/coding-clients.ts';
import { getHomeFolder } from './home.ts';

export type Env = Readonly<Record<string, string | undefined>>;

/** Returns the paths to which variables move a place. The client prefers the first. */
export function listMovedPaths({ path, variables }: Place, env: Env): string[] {
  return Object.entries(variables).flatMap(([name, replaced]) => {
    const value = env[name];
    return value ? [join(value, path.slice(replaced.length))] : [];
  });
}

/** Returns where a client with these variables looks for a place. */
export function locate(place: Place, env: Env, home = env['HOME'] ?? getHomeFolder()): string {
  return listMovedPaths(place, env)[0] ?? join(home, place.path);
}

/** Returns the folder with the user's settings of a client. */
export function getClientFolder(client: AgentClient, env: Env, home?: string): string {
  return locate(CODING_CLIENTS[client].folder, env, home);
}

/** Returns the user's file with the hook of a client. It applies in all folders. */
export function getUserHookFile(client: AgentClient, env: Env, home: string): string {
  return join(getClientFolder(client, env, home), CODING_CLIENTS[client].hookFile);
}

/** Returns the files with the logins of all clients, given the paths of the folder that has them. */
export function listLoginFiles(listPaths: (folder: Place) => readonly string[]): string[] {
  return Object.values(CODING_CLIENTS).flatMap(({ folder, dataFolder = folder, loginFiles }) =>
    listPaths(dataFolder).flatMap((path) => loginFiles.map((name) => join(path, name))),
  );
}
