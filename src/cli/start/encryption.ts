import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { readConfig, type Config } from '../../config/config.ts';
import { BadConfiguration } from '../../config/configuration-errors.ts';
import {
  listEntries,
  NO_ENCRYPTION,
  PAYLOAD_KEY_FILE,
  readPayloadKeyFile,
  savePayloadKeyFile,
  type PayloadKeyFile,
} from '../../config/payload-key-file.ts';
import { readSecret } from '../../config/secret-files.ts';
import { readServerFile, updateServerFile } from '../../config/server-file.ts';
import { CALLS_QUEUE, TASK_QUEUES } from '../../contract/ids.ts';
import { getTemporalDatabasePath, hasTemporalDatabase } from '../../dev/environment.ts';
import { hasOtherTaskQueues } from '../../dev/temporal-database.ts';
import { printToStderr } from '../output.ts';

const AWAITS_WORKERS =
  'Warning: any program on this machine can read and forge the data in Temporal, because your own workers need the payload key before Mandate can encrypt it. Run "mandate payload-keys", set MANDATE_PAYLOAD_KEYS to its output for your workers and Temporal clients, and restart them. Then restart this server once with the same variable.';

const TURNED_OFF = `Warning: any program on this machine can read and forge the data in Temporal, because MANDATE_PAYLOAD_KEYS starts with "${NO_ENCRYPTION}".`;

/**
 * Creates the payload key of the embedded Temporal, and turns encryption on or off. Call it while Temporal is stopped.
 * Returns the configuration that follows from it.
 */
export function prepareEncryption(config: Config, env: NodeJS.ProcessEnv): Config {
  const saved = readPayloadKeyFile(config.dataFolder);
  const given = listEntries(readSecret(env, 'MANDATE_PAYLOAD_KEYS'));
  const isTurnedOff = given[0] === NO_ENCRYPTION;
  const hasGivenKeys = given.some((entry) => entry !== NO_ENCRYPTION);
  const isTurnedOn = hasGivenKeys && !isTurnedOff;
  const hadFile = readServerFile(config.dataFolder)?.hasPayloadKeyFile === true;
  if (hadFile && saved === undefined && !hasGivenKeys && hasTemporalDatabase(config)) throw createLostKeyError(config);
  // After a rollback, the file is still there, but the earlier release has written plain data since.
  const lastStart = hadFile ? saved : undefined;
  const awaitsWorkers =
    !isTurnedOn && (lastStart === undefined ? hasOwnWorkers(config) : lastStart.awaitsWorkers === true);
  const encrypts = !isTurnedOff && !awaitsWorkers;
  const file: PayloadKeyFile = {
    keys: saved?.keys ?? (hasGivenKeys ? undefined : createKey()),
    encryptedSince: encrypts ? (lastStart?.encryptedSince ?? new Date().toISOString()) : undefined,
    awaitsWorkers: awaitsWorkers || undefined,
  };
  savePayloadKeyFile(config.dataFolder, file);
  updateServerFile(config.dataFolder, { hasPayloadKeyFile: true });
  if (!encrypts) printToStderr(isTurnedOff ? TURNED_OFF : AWAITS_WORKERS);
  const { payloadKeys, encryptedSinceMs } = readConfig(env);
  return { ...config, payloadKeys, encryptedSinceMs };
}

/** With a new key, the server couldn't read its waiting runs and schedules, or would take the loss for an upgrade. */
function createLostKeyError({ dataFolder }: Config): BadConfiguration {
  return new BadConfiguration(
    `${path.join(dataFolder, PAYLOAD_KEY_FILE)} is missing, and waiting runs and schedules need its keys. Copy it from a backup, or set MANDATE_PAYLOAD_KEYS to the value that your workers have. If no copy is left, see "If a key is missing" in docs/operations/secrets.md.`,
  );
}

function createKey(): string {
  return `server-${randomBytes(4).toString('hex')}:${randomBytes(32).toString('hex')}`;
}

/** A workflow that calls `askPeople` is in no configuration file, so this also looks at what Temporal remembers. */
function hasOwnWorkers(config: Config): boolean {
  if (!hasTemporalDatabase(config)) return false;
  if (config.agentWorkflows.length > 0 || config.kinds.some((kind) => 'activity' in kind)) return true;
  return hasOtherTaskQueues(getTemporalDatabasePath(config), [...Object.values(TASK_QUEUES), CALLS_QUEUE]);
}
