import path from 'node:path';
import type { Env } from '../files/client-places.ts';
import { expandHome } from '../files/home.ts';
import { describeReadError, readUserFile } from '../files/read-file.ts';
import { BadConfiguration } from './configuration-errors.ts';

const PRIVATE_FILE =
  /^(?:(?:MANDATE_\w+|TEMPORAL_\w+|DATABASE_URL)_FILE|MANDATE_CONFIG|TEMPORAL_TLS_CLIENT_KEY_PATH|PGPASSFILE|PGSSLKEY)$/;

/**
 * Returns the secret in the variable `name`, or in the file that `NAME_FILE` names, as containers provide secrets.
 * Throws {@link BadConfiguration}.
 */
export function readSecret(env: Env, name: string): string | undefined {
  const { [name]: value, [`${name}_FILE`]: file } = env;
  // Compose files pass unset variables as empty text.
  if (!file) return value || undefined;
  if (value) throw new BadConfiguration(`Both ${name} and ${name}_FILE are set. Remove one of the two settings.`);
  return readSecretFile(name, file) || undefined;
}

export function readSecretFile(name: string, file: string): string {
  try {
    return readUserFile(file).toString().trim();
  } catch (cause) {
    throw new BadConfiguration(
      `${name}_FILE points to ${file}, which ${describeReadError(cause)}. Check the path and its permissions.`,
      { cause },
    );
  }
}

/** Returns the files with Mandate's settings and secrets, and those with the `credentials` of kinds. */
export function listPrivateFiles(env: Env, credentials: readonly string[] = []): string[] {
  const isPrivate = (name: string): boolean =>
    PRIVATE_FILE.test(name) || credentials.some((each) => name === `${each}_FILE`);
  return Object.entries(env).flatMap(([name, file]) => (file && isPrivate(name) ? path.resolve(expandHome(file)) : []));
}
