import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { stat } from 'node:fs/promises';
import {
  formatFounderKey,
  isSignedByFounder,
  parseFounderKeys,
  signStatement,
} from '../../activities/dispatch/founder-keys.ts';
import { newId } from '../../lib/new-id.ts';
import { readConfig } from '../../config/config.ts';
import { expandHome } from '../../files/home.ts';
import { describeReadError, readUserFile } from '../../files/read-file.ts';
import { Digest } from '../../contract/canonical.ts';
import { AttestationStatement, NonDelegable, type Attestation } from '../../contract/dispatch/non-delegable.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { ATTESTATION_LIFE_MS } from '../../policy/dispatch/non-delegable.ts';
import { escapeControls, quoteInvalidValue } from '../../values/plain-text.ts';
import { CommandError, invalidInput, invalidOption, usageError } from '../errors.ts';
import { printAnswer, printToStderr, formatFields } from '../output.ts';
import { requireValidFounderName } from '../access/current-user.ts';
import { withStore } from '../access/store.ts';

interface AttestOptions {
  readonly digest?: string;
  readonly scope?: string;
  readonly evidence?: string;
  readonly key?: string;
  readonly as?: string;
  readonly json?: boolean;
}

export async function createAttestation(options: AttestOptions): Promise<void> {
  const { json = false, key: file } = options;
  if (file === undefined) throw createMissingOptionError('key');
  const statement = createStatement(options);
  const privateKey = await readPrivateKey(file);
  const attestation = signStatement(statement, privateKey);
  checkFounderKey(attestation, privateKey);
  await withStore(({ attestations }) => attestations.saveAttestation(attestation));
  const holdsUntil = new Date(Date.parse(statement.time) + ATTESTATION_LIFE_MS).toISOString();
  printAnswer(json, { statement, holdsUntil }, () => {
    const { id, founder, scope, digest, evidence } = statement;
    const rows = [
      ['attestation', id],
      ['founder', escapeControls(founder)],
      ['allows', scope],
      ['digest', digest],
      ['evidence', escapeControls(evidence)],
      ['until', `${holdsUntil}, for one action`],
    ] as const;
    return formatFields(rows);
  });
}

function createStatement({ digest, scope, evidence, as }: AttestOptions): AttestationStatement {
  if (digest === undefined) throw createMissingOptionError('digest');
  if (scope === undefined) throw createMissingOptionError('scope');
  if (evidence === undefined) throw createMissingOptionError('evidence');
  if (!Digest.safeParse(digest).success)
    throw invalidOption('digest', digest, 'use sha256: and 64 lower-case hex digits');
  const read = NonDelegable.safeParse(scope);
  if (!read.success)
    throw usageError(
      `--scope ${quoteInvalidValue(scope)} is not a class of restricted effects. Use one of: ${NonDelegable.options.join(', ')}`,
      {
        field: 'scope',
        given: scope,
        allowed: NonDelegable.options,
      },
    );
  const statement = {
    id: newId(),
    founder: requireValidFounderName(as),
    scope: read.data,
    digest,
    time: new Date().toISOString(),
    evidence,
  };
  const { error } = AttestationStatement.safeParse(statement);
  if (error !== undefined)
    throw usageError(`--${summarizeIssues(error, statement)}`, { field: 'evidence', given: evidence });
  return statement;
}

async function readPrivateKey(keyPath: string): Promise<KeyObject> {
  const file = expandHome(keyPath);
  const createKeyError = (message: string, cause?: unknown): CommandError =>
    invalidInput(message, { field: 'key', given: keyPath, cause });
  const make = 'Create a key with: mandate attest keygen --out FILE';
  let pem: string;
  try {
    pem = readUserFile(file).toString();
  } catch (cause) {
    throw createKeyError(`${file} ${describeReadError(cause)}. ${make}`, cause);
  }
  const mode = (await stat(file)).mode & 0o777;
  if (process.platform !== 'win32' && (mode & 0o077) !== 0)
    throw createKeyError(`${file} is accessible to other users (mode ${mode.toString(8)}). Run: chmod 600 ${file}`);
  let key: KeyObject;
  try {
    key = createPrivateKey(pem);
  } catch (cause) {
    throw createKeyError(`${file} is not a private key in PEM format, or has a password. ${make}`, cause);
  }
  if (key.asymmetricKeyType === 'ed25519') return key;
  throw createKeyError(`${file} has a key of the type ${key.asymmetricKeyType}, not Ed25519. ${make}`);
}

/**
 * Throws for a key that is not in MANDATE_FOUNDER_KEYS. If that setting is missing here, prints the entry that the
 * executor needs.
 */
function checkFounderKey(attestation: Attestation, privateKey: KeyObject): void {
  const { founder } = attestation.statement;
  const { founderKeys } = readConfig(process.env);
  const setting = formatFounderKey(founder, createPublicKey(privateKey));
  if (founderKeys === undefined) {
    printToStderr(`The attestation works only if the executor has MANDATE_FOUNDER_KEYS=${escapeControls(setting)}`);
    return;
  }
  if (isSignedByFounder(attestation, parseFounderKeys(founderKeys))) return;
  throw new CommandError(
    'UnknownFounder',
    `MANDATE_FOUNDER_KEYS does not have your key for ${quoteInvalidValue(founder)}. Set your name with --as, or add the key.`,
    {
      field: 'as',
      given: founder,
      hint: `To add the key, add this entry to MANDATE_FOUNDER_KEYS: ${setting}`,
    },
  );
}

function createMissingOptionError(option: string): CommandError {
  return usageError(`--${option} is missing. See: mandate attest --help`, { field: option });
}
