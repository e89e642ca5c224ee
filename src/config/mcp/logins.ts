import { mkdirSync, rmSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { OAuthClientInformationMixed, OAuthDiscoveryState } from '@modelcontextprotocol/client';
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
  readonly accessToken?: string | undefined;
  readonly refreshToken?: string | undefined;
  /** A little before the access token expires. */
  readonly renewAtMs?: number | undefined;
}

export function getLoginFile(dataFolder: string, serverId: string): string {
  return getMcpPath(dataFolder, 'logins', `${serverId}.json`);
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
