import os from 'node:os';
import { Option } from 'commander';
import { readConfig } from '../../config/config.ts';
import { Founder } from '../../contract/dispatch/non-delegable.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { usageError } from '../errors.ts';

export function createAsOption(): Option {
  return new Option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)');
}

/** Returns the user in `--as`, or the login name. */
export function currentUser(as: string | undefined): string {
  if (as !== undefined) {
    if (as.trim() === '' || as.length > 200)
      throw usageError(`--as ${quoteInvalidValue(as)} is not a user name: it must have 1 to 200 characters.`, {
        field: 'as',
        given: as,
      });
    return as.trim();
  }
  const name = findLoginName();
  if (name === undefined) throw usageError('Your login name is unknown. Set your name with --as.', { field: 'as' });
  return name;
}

/** Returns undefined for a user without an entry in /etc/passwd, as in many containers. */
export function findLoginName(): string | undefined {
  try {
    return os.userInfo().username;
  } catch {
    return undefined;
  }
}

/** Returns the personal token, or undefined if none is set. Throws if both a token and `--as` are set. */
export function getTokenRejectingAsConflict(
  as: string | undefined,
  { token } = readConfig(process.env),
): string | undefined {
  if (token === undefined || as === undefined) return token;
  const message =
    '--as cannot be used with MANDATE_TOKEN: the command acts as the owner of the token. Leave out --as, or unset MANDATE_TOKEN.';
  throw usageError(message, { field: 'as', given: as });
}

/** Returns the founder in `--as`, or the login name. Throws for an invalid name. */
export function requireValidFounderName(as: string | undefined): string {
  const founder = currentUser(as);
  if (Founder.safeParse(founder).success) return founder;
  throw usageError(
    `--as ${quoteInvalidValue(founder)} is not a valid name for a founder: use one line without colons and commas.`,
    {
      field: 'as',
      given: founder,
    },
  );
}
