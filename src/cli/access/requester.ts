import { readConfig, type Config } from '../../config/config.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';
import { usageError } from '../errors.ts';
import { findApiCaller } from './api.ts';
import { currentUser, getTokenRejectingAsConflict } from './current-user.ts';
import { hasAccessToWorkersStore, withOptionalStore } from './store.ts';

/** Returns the requester. Over the API, and if decisions need proof, it is always the owner of the token. */
export async function resolveRequester(as: string | undefined): Promise<string> {
  const config = readConfig(process.env);
  const callApi = await findApiCaller(config);
  if (callApi === undefined) {
    const owner = await findProvenRequester(config);
    if (owner === undefined) return currentUser(as);
    if (as !== owner) getTokenRejectingAsConflict(as);
    return owner;
  }
  if (as === undefined) return (await callApi('me', {})).id;
  const message = '--as cannot be used with MANDATE_URL: the requester is the owner of MANDATE_TOKEN. Remove --as.';
  throw usageError(message, { field: 'as', given: as });
}

/**
 * Returns the owner of MANDATE_TOKEN if decisions need proof. Undefined in a trusted namespace and without a database.
 */
async function findProvenRequester(config: Config): Promise<string | undefined> {
  const token = parsePersonalToken(config.token ?? '');
  if (token === undefined || !hasAccessToWorkersStore(config)) return undefined;
  return withOptionalStore(config, async ({ accessSettings, tokens }) =>
    (await accessSettings.get())?.trustNamespace === false ? (await tokens.get(token.id))?.principal : undefined,
  );
}
