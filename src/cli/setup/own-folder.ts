import type { Config } from '../../config/config.ts';
import { usageError } from '../errors.ts';

/** Refuses a command for a user's own machine in the data folder of `mandate start`. */
export function requireOwnFolder({ mode, dataFolder }: Config, command: string, hint?: string): void {
  if (mode.startsOnDemand) return;
  throw usageError(`"${command}" can't use ${dataFolder}, which belongs to "mandate start".`, {
    hint: hint ?? 'To use Mandate locally as well, set MANDATE_DATA to another folder.',
  });
}
