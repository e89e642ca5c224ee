import { createHash } from 'node:crypto';
import type { McpServer } from '../../contract/mcp.ts';
import { readAddress } from './files.ts';

// In a client's environment, these names usually belong to its project.
const SHARED_NAME = /^(?:DATABASE_URL|TEMPORAL_(?:API_KEY|TLS_CLIENT_KEY_\w+))(?:_FILE)?$/;

/** Returns the digests by which a pipe recognises these secrets of a running Mandate. */
export function digestOwnSecrets(env: NodeJS.ProcessEnv): string[] {
  return Object.entries(env).flatMap(([name, value]) => (SHARED_NAME.test(name) && value ? [digest(value)] : []));
}

/** Returns the environment of a client for its server, which must not be able to decide in a person's place. */
export function omitOwnSecrets(env: NodeJS.ProcessEnv, dataFolder: string): McpServer['baseEnv'] {
  const secrets = readAddress(dataFolder)?.secrets ?? [];
  const isOwn = (name: string, value: string): boolean =>
    /^MANDATE_/i.test(name) || (SHARED_NAME.test(name) && secrets.includes(digest(value)));
  return Object.fromEntries(
    Object.entries(env).flatMap(([name, value = '']) => (isOwn(name, value) ? [] : [[name, value]])),
  );
}

function digest(value: string): string {
  return createHash('sha256').update(value).digest('hex');
}
