import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { OAuthClientInformationMixed, OAuthDiscoveryState } from '@modelcontextprotocol/client';
import type { McpServer } from '../../contract/mcp.ts';
import { getMcpPath, readJson } from './files.ts';

/** Longer than a renewal may take. An older lock is that of a killed process. */
const STALE_MS = 45_000;
const POLL_MS = 50;

/** A sign-in at a remote server, with all that a renewal needs. */
export interface McpLogin {
  /** The only address that receives the token. */
  readonly url: string;
  readonly discovery: OAuthDiscoveryState;
  readonly client: OAuthClientInformationMixed;
  readonly resource?: string | undefined;
  /** The scopes that Mandate has asked for. */
  readonly scope?: string | undefined;
  readonly accessToken?: string | undefined;
  readonly refreshToken?: string | undefined;
  /** A little before the access token expires. */
  readonly renewAtMs?: number | undefined;
}

/** Clients share the login of a server, unless they differ in what it permits: one may be limited to reading. */
export function getLoginFile(dataFolder: string, { id, launch }: Pick<McpServer, 'id' | 'launch'>): string {
  const { clientId, scope, resource } = ('url' in launch && launch.oauth) || {};
  const terms = [clientId, scope, resource];
  const digest = createHash('sha256').update(JSON.stringify(terms)).digest('hex').slice(0, 12);
  return getMcpPath(dataFolder, 'logins', terms.some(Boolean) ? `${id}-${digest}.json` : `${id}.json`);
}

/** Deletes the tokens of a server, whatever their scopes. */
export function removeLogins(dataFolder: string, serverId: string): void {
  const folder = getMcpPath(dataFolder, 'logins');
  for (const name of existsSync(folder) ? readdirSync(folder) : [])
    if (name.startsWith(serverId) && name.endsWith('.json')) rmSync(join(folder, name), { force: true });
}

export function readMcpLogin(file: string, url: string): McpLogin | undefined {
  const login = readJson(file) as McpLogin | undefined;
  return login?.url === url ? login : undefined;
}

/** Lets one process at a time change a login. Many servers end it if a refresh token is used twice. */
export async function lockLogin<Result>(file: string, work: () => Result | Promise<Result>): Promise<Result> {
  const lock = `${file}.lock`;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  while (!takeLock(lock)) await sleep(POLL_MS);
  const release = (): void => rmSync(lock, { recursive: true, force: true });
  process.on('exit', release);
  try {
    return await work();
  } finally {
    process.off('exit', release);
    release();
  }
}

function takeLock(lock: string): boolean {
  try {
    mkdirSync(lock);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    const takenMs = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    if (Math.abs(Date.now() - takenMs) > STALE_MS) rmSync(lock, { recursive: true, force: true });
    return false;
  }
}
