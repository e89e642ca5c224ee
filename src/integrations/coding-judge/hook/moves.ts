import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { CLIENT_PLACES, PLACE_VARIABLES, type Place } from '../../../contract/coding-clients.ts';
import { listMovedPaths, type Env } from '../../../files/client-places.ts';
import { expandHome } from '../../../files/home.ts';
import type { Context } from '../../../judge/context.ts';
import { toPosixPath } from '../local-context.ts';
import { replacePlaceholders } from '../../../judge/shell/marks.ts';

const DATA = '.local/share/mandate';
const PLACES: readonly Place[] = [...CLIENT_PLACES, { path: DATA, variables: { MANDATE_DATA: DATA } }];
const REPLACED = new Map(PLACES.flatMap(({ variables }) => Object.entries(variables)));

/** Adds the places that the variables of some environments name. */
export function addMoves(context: Context, ...environments: readonly Env[]): Context {
  const moves = PLACES.flatMap((place) =>
    environments
      .flatMap((env) => listMovedPaths(place, env))
      .map((path) => resolve(context.project, expandHome(path)))
      .flatMap((path) => (existsSync(path) ? [path, realpathSync.native(path)] : [path]))
      .map((path) => [toPosixPath(path), place.path] as const),
  );
  return { ...context, moves };
}

/** Returns the data folders that {@link addMoves} was given. */
export function listDataFolders({ moves = [] }: Context): string[] {
  return [...new Set(moves.flatMap(([path, usual]) => (usual === DATA ? [path] : [])))];
}

/** Returns what a path would be if no variable had moved it. Several variables can name one folder. */
export function listUsualPaths(path: string, { home, moves = [] }: Pick<Context, 'home' | 'moves'>): string[] {
  const lower = `${path.toLowerCase()}/`;
  const moved = moves.filter(([from]) => lower.startsWith(`${from.toLowerCase()}/`));
  return [
    ...moved.map(([from, usual]) => `${home}/${usual}${path.slice(from.length)}`),
    replacePlaceholders(path, ({ name }) => REPLACED.get(name) ?? name),
  ];
}

/** The header in which a hook tells the server its variables: `NAME=value`, with tabs between them. */
export const VARIABLES_HEADER = 'X-Agent-Variables';

export function formatVariables(env: Env): string {
  return PLACE_VARIABLES.map((name) => `${name}=${env[name] ?? ''}`.replaceAll(/\p{Cc}/gu, '?')).join('\t');
}

export function parseVariables(header = ''): Env {
  // Node reads headers as Latin-1.
  const pairs = Buffer.from(header, 'latin1').toString().split('\t');
  return Object.fromEntries(pairs.map((pair) => [pair.replace(/=.*/, ''), pair.slice(pair.indexOf('=') + 1)] as const));
}
