import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Tool } from '@modelcontextprotocol/server';
import type { ServerProfile } from '../../contract/mcp.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { replaceFile } from '../../files/replace-file.ts';

/** Returns a path in the MCP part of the data folder. */
export function getMcpPath(dataFolder: string, ...names: readonly string[]): string {
  return join(dataFolder, 'mcp', ...names);
}

/** Returns the value in a file of {@link saveJson}, or undefined if the file is missing. */
export function readJson(file: string): unknown {
  const text = readOptionalText(file);
  return text === '' ? undefined : JSON.parse(text);
}

/** Replaces a file in one step. Only this user can read it, because it may contain credentials. */
export function saveJson(file: string, value: unknown): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  replaceFile(file, JSON.stringify(value));
}

/** Where pipes find Mandate. The file outlives the server. */
export interface GatewayAddress {
  readonly socket: string;
  /** False if a start in the background would open another database than this server did. */
  readonly isRestartable: boolean;
  /** The digests of Mandate's secrets whose variables other programs use too. */
  readonly secrets?: readonly string[];
}

export function readAddress(dataFolder: string): GatewayAddress | undefined {
  return readJson(getMcpPath(dataFolder, 'address.json')) as GatewayAddress | undefined;
}

export function saveAddress(dataFolder: string, address: GatewayAddress): void {
  saveJson(getMcpPath(dataFolder, 'address.json'), address);
}

/** The latest profile of a server, and the definitions of its tools that people have accepted. */
export interface KnownServer extends ServerProfile {
  readonly pinned: readonly Tool[];
}

export function readKnownServer(dataFolder: string, id: string): KnownServer | undefined {
  return readJson(getMcpPath(dataFolder, 'servers', `${id}.json`)) as KnownServer | undefined;
}

export function saveKnownServer(dataFolder: string, id: string, known: KnownServer): void {
  saveJson(getMcpPath(dataFolder, 'servers', `${id}.json`), known);
}
