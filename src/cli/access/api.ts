import type { Config } from '../../config/config.ts';
import type { ApiAccess, ApiCall } from '../../client/api-client.ts';
import { CommandError, usageError } from '../errors.ts';

/** Returns access to the API, or undefined if this command line uses Temporal and a database. */
export function getApiAccessRequiringToken({ url, token }: Config): ApiAccess | undefined {
  if (url === undefined) return undefined;
  if (token !== undefined) return { url, token };
  throw usageError(`MANDATE_TOKEN is not set. ${url} accepts only signed requests.`, {
    field: 'MANDATE_TOKEN',
    hint: 'Set MANDATE_TOKEN or MANDATE_TOKEN_FILE. Operators create tokens with: mandate tokens create PERSON',
  });
}

/** Returns a function that calls the API, or undefined if this command line doesn't use it. */
export async function findApiCaller(config: Config): Promise<ApiCall | undefined> {
  const api = getApiAccessRequiringToken(config);
  if (api === undefined) return undefined;
  const { createApiCaller } = await import('../../client/api-client.ts');
  return createApiCaller(api);
}

/** Throws if MANDATE_URL is set, for commands that need the database. */
export function requireDirectDatabaseAccess({ url }: Config): void {
  if (url === undefined) return;
  throw new CommandError('NotOverApi', `This command needs the database. It does not work with MANDATE_URL=${url}.`, {
    field: 'MANDATE_URL',
    hint: 'Run this command on a machine with DATABASE_URL or MANDATE_DATA, and without MANDATE_URL.',
  });
}
