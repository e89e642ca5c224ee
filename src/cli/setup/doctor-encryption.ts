import path from 'node:path';
import type { Config } from '../../config/config.ts';
import { PAYLOAD_KEY_FILE, readPayloadKeyFile } from '../../config/payload-key-file.ts';
import { readServerFile } from '../../config/server-file.ts';
import { failureWithFix, passedCheck, warningWithFix, type CheckOutcome, type Diagnosis } from './diagnosis.ts';

const EXPOSED = 'any program on this machine can read and forge the data in Temporal';

/** Checks how `mandate start` last ran its embedded Temporal. This shell's variables may differ from the server's. */
export function checkEncryption({ dataFolder }: Config): Diagnosis[] {
  const server = readServerFile(dataFolder);
  if (server?.temporal !== 'embedded' || !server.hasPayloadKeyFile) return [];
  return [{ check: 'encryption', ...checkKeyFile(dataFolder) }];
}

function checkKeyFile(dataFolder: string): CheckOutcome {
  const file = readPayloadKeyFile(dataFolder);
  if (file === undefined) {
    return failureWithFix(
      `${path.join(dataFolder, PAYLOAD_KEY_FILE)} is missing, and waiting runs and schedules need its keys`,
      'copy it from a backup',
    );
  }
  if (file.encryptedSince !== undefined) return passedCheck(`on since ${file.encryptedSince}`);
  return file.awaitsWorkers
    ? warningWithFix(
        `off until your own workers have the payload key, so ${EXPOSED}`,
        'set MANDATE_PAYLOAD_KEYS to the output of "mandate payload-keys" for your workers, then restart the server once with it',
      )
    : warningWithFix(`off, so ${EXPOSED}`, 'remove "none" from the server\'s MANDATE_PAYLOAD_KEYS, and restart it');
}
