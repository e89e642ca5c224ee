import type { Env } from '../files/client-places.ts';
import { findClosestName } from '../values/closest-name.ts';
import { isUnknownSetting, readConfig, SETTING_NAMES, type Config } from './config.ts';
import { BadConfiguration } from './configuration-errors.ts';
import { getDefaultFileSettings } from './file.ts';

interface UsableConfig {
  readonly config: Config;
  /** What's wrong with each setting that was left out. */
  readonly problems: readonly string[];
}

/** These select the installation, determine the proof, or encrypt what a command sends. */
const ESSENTIAL: ReadonlySet<string> = new Set([
  'MANDATE_DATA',
  'MANDATE_URL',
  'MANDATE_AGENT_KEY',
  'MANDATE_TOKEN',
  'MANDATE_TRUST_NAMESPACE',
  'MANDATE_PAYLOAD_KEYS',
]);

// Matches guessed names, such as MANDATE_DATA_DIR or MANDATE_SERVER, but not MANDATE_LOG_DIR.
const ESSENTIAL_WORD =
  /^MANDATE_(?:DATA|TRUST|PAYLOAD|TEMPORAL|(?:API|BASE)_URL|(?:DB|DIR|FOLDER|HOME|URL|ENDPOINT|HOST|SERVER|ADDRESS|NAMESPACE|PROFILE)(?:_|$))/i;

/**
 * Reads the configuration without its invalid parts. Throws {@link BadConfiguration} if an essential variable is
 * invalid or may be misspelled.
 */
export function readUsableConfig(env: Env): UsableConfig {
  const whole = tryReading(env);
  if (!(whole instanceof BadConfiguration)) return { config: whole, problems: [] };

  const { usable, problems } = selectVariables(env);
  const config = tryReading(usable);
  if (config instanceof BadConfiguration) {
    const withoutFile = readConfig(usable, getDefaultFileSettings());
    return { config: { ...withoutFile, ignored: 'file' }, problems: [...problems, config.message] };
  }
  const namesFile = Object.keys(env).some((name) => env[name] && findMeantSetting(name) === 'MANDATE_CONFIG');
  const ignored = namesFile && config.configFile === undefined ? 'file' : 'variables';
  return { config: { ...config, ignored }, problems };
}

/** Starts with the essential variables, and adds each other one that leaves the configuration valid. */
function selectVariables(env: Env): { usable: Env; problems: string[] } {
  const defaults = getDefaultFileSettings();
  const usable = Object.fromEntries(Object.entries(env).filter(([name]) => !mayIgnore(name)));
  const unknown = Object.keys(usable).find((name) => isUnknownSetting(name, env[name]));
  if (unknown !== undefined) {
    throw new BadConfiguration(
      `Unknown setting ${unknown}. Nothing was changed, because it may be meant to select or secure the installation. Correct or unset it, and run the command again.`,
    );
  }
  readConfig(usable, defaults);
  const problems: string[] = [];
  for (const name of Object.keys(env).filter(mayIgnore)) {
    const tried = tryReading({ ...usable, [name]: env[name] }, defaults);
    if (!(tried instanceof BadConfiguration)) usable[name] = env[name];
    else problems.push(isUnknownSetting(name, env[name]) ? `Unknown setting ${name}.` : tried.message);
  }
  return { usable, problems };
}

function mayIgnore(name: string): boolean {
  if (!name.startsWith('MANDATE_')) return false;
  const meant = findMeantSetting(name);
  return meant === undefined ? !ESSENTIAL_WORD.test(name) : !ESSENTIAL.has(meant);
}

function findMeantSetting(name: string): string | undefined {
  const spellings = SETTING_NAMES.flatMap((known) => [known, `${known}_FILE`]);
  return findClosestName(name, spellings)?.replace(/_FILE$/, '');
}

function tryReading(...given: Parameters<typeof readConfig>): Config | BadConfiguration {
  try {
    return readConfig(...given);
  } catch (error) {
    if (error instanceof BadConfiguration) return error;
    throw error;
  }
}
