import { accessSync, constants } from 'node:fs';
import { loadClientConfig, loadClientConnectConfig, type ClientConnectConfig } from '@temporalio/envconfig';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { readSecret } from '../config/secret-files.ts';
import { errorMessage } from '../contract/text.ts';
import { omitUndefined } from '../values/omit-undefined.ts';

/** The default of Temporal's SDK. */
export const DEFAULT_ADDRESS = 'localhost:7233';

/**
 * Returns the settings from the TEMPORAL_* variables and Temporal's configuration file.
 * @throws BadConfiguration if a setting is invalid.
 */
export function readTemporalSettings(env: NodeJS.ProcessEnv): ClientConnectConfig {
  const { TEMPORAL_CONFIG_FILE: file = '', TEMPORAL_PROFILE: profile = '' } = env;
  const variables = { ...env, TEMPORAL_API_KEY: readSecret(env, 'TEMPORAL_API_KEY') };
  const options = { overrideEnvVars: omitUndefined(variables) as Record<string, string> };
  // The library treats a missing file as an empty one.
  if (file !== '')
    throwBadConfigurationOnError(
      `TEMPORAL_CONFIG_FILE points to ${file}, which cannot be read`,
      'Check the path and its permissions.',
      () => accessSync(file, constants.R_OK),
    );
  const { profiles } = throwBadConfigurationOnError(
    "Temporal's configuration file is invalid",
    'Correct the file.',
    () => loadClientConfig(options),
  );
  if (profile !== '' && !Object.hasOwn(profiles, profile)) {
    const known = Object.keys(profiles).join(', ') || 'none';
    throw new BadConfiguration(
      `TEMPORAL_PROFILE is ${profile}, but Temporal's configuration file has no such profile; known: ${known}. ` +
        'Correct TEMPORAL_PROFILE, or unset it to use a server on this machine.',
    );
  }
  return throwBadConfigurationOnError('The TEMPORAL_* settings are invalid', 'Correct the settings.', () =>
    loadClientConnectConfig(options),
  );
}

function throwBadConfigurationOnError<T>(problem: string, remedy: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    const [why = ''] = errorMessage(error).split('\n');
    throw new BadConfiguration(`${problem}: ${why}. ${remedy}`, { cause: error });
  }
}
