import { setMaxListeners } from 'node:events';
import { MandateError } from '../client/error.ts';
import { getCacheFolder } from '../config/cache-folder.ts';
import { readConfig, type Config } from '../config/config.ts';
import { parseWrittenConfig, readConfigFile, type ConfigFile } from '../config/file.ts';
import { loadConfiguredKind, type ConfiguredKindSource } from '../config/kinds.ts';
import { ChannelName, LOG_CHANNEL, MAIL_CHANNEL, PHONE_CHANNEL, SLACK_CHANNEL } from '../contract/notification.ts';
import { errorMessage } from '../contract/text.ts';
import type { LoadedKind } from '../kinds/load-kind.ts';
import { waitUnlessAborted } from '../lib/wait.ts';
import type { Channel } from '../notifications/channel.ts';
import { isPathOrUrl, toPath } from './paths.ts';
import { prepareTestRules } from './rules.ts';
import type { TestMandateOptions, TestNotification } from './types.ts';

// Programs need these to start and to print text. None is a setting or a credential.
const INHERITED = ['PATH', 'LANG', 'LC_ALL', 'TZ', 'TMPDIR', 'SystemRoot'];

// These would connect the test to a real installation, or contradict an option.
const REFUSED = /^(?:DATABASE_URL|TEMPORAL_|MANDATE_(?:DATA|URL|CONFIG|IMAP_URL|TRUST_NAMESPACE)(?:_FILE)?$)/;

const KINDS_OPTION = 'the option "kinds"';

/** Returns the variables of the processes that a test starts, with an empty home folder. */
export function createPrivateEnv(userEnv: NodeJS.ProcessEnv, home: string): NodeJS.ProcessEnv {
  return { ...Object.fromEntries(INHERITED.map((name) => [name, userEnv[name]])), HOME: home };
}

interface Surroundings {
  readonly userEnv: NodeJS.ProcessEnv;
  readonly workingFolder: string;
  readonly dataFolder: string;
  readonly closing: AbortSignal;
  readonly onNotification: (notification: TestNotification) => void;
}

/** Returns the settings of a test's Mandate. Throws for a mistake in the options. */
export async function createTestConfig(options: TestMandateOptions, around: Surroundings): Promise<Config> {
  const { env = {}, requireProofs = false, channels = [] } = options;
  const refused = Object.keys(env).filter((name) => REFUSED.test(name) && env[name] !== undefined);
  if (refused.length > 0) {
    throw new MandateError(
      'InvalidInput',
      `env: a test cannot set ${refused.join(', ')}. Its Mandate has its own server, database and mailbox. For a configuration file or proofs, use the options "config" and "requireProofs".`,
    );
  }
  const own = {
    MANDATE_DATA: around.dataFolder,
    MANDATE_CACHE: getCacheFolder(around.userEnv),
    MANDATE_TRUST_NAMESPACE: requireProofs ? 'no' : 'yes',
  };
  const file = readConfigOption(options, around.workingFolder);
  const config = readConfig({ ...env, ...own }, file);
  const definitions = new Map(Object.entries(options.kinds ?? {}));
  const loading = file.kinds.map((kind) => loadConfiguredKind({ ...kind, definition: definitions.get(kind.name) }));
  // Each running call of a kind listens to it.
  setMaxListeners(0, around.closing);
  const kinds = (await Promise.all(loading)).map((kind) => endCallsOnClose(kind, around.closing));
  const standIns = listChannels(config, channels).map((name) => createStandIn(name, around.onNotification));
  const notifications = { ...config.notifications, webhooks: [], standIns };
  return { ...config, kinds, notifications, ruled: prepareTestRules(options, config) };
}

function readConfigOption({ config = {}, kinds = {} }: TestMandateOptions, workingFolder: string): ConfigFile {
  const given = Object.keys(kinds).map((name) => ({ name, module: KINDS_OPTION }));
  const addGiven = <Other extends { name: string }>(
    others: readonly Other[] = [],
  ): (Other | (typeof given)[number])[] => [...given, ...others.filter(({ name }) => !Object.hasOwn(kinds, name))];
  try {
    if (!isPathOrUrl(config)) return parseWrittenConfig({ ...config, kinds: addGiven(config.kinds) }, workingFolder);
    // Rejects reserved names of kinds.
    parseWrittenConfig({ kinds: given }, workingFolder);
    const file = readConfigFile(toPath(config));
    return { ...file, kinds: addGiven(file.kinds) };
  } catch (cause) {
    const problem = errorMessage(cause).replace(/^MANDATE_CONFIG/, 'The option "config"');
    throw new MandateError('InvalidInput', problem, { cause });
  }
}

/** Ends the calls of a kind when the test closes its Mandate, because an executor would wait for them. */
function endCallsOnClose({ name, definition, activity, mcp }: LoadedKind, closing: AbortSignal): ConfiguredKindSource {
  const wrapped: Record<string, unknown> = Object.create(definition);
  for (const method of ['check', 'inspect', 'context', 'execute', 'lookUp'] as const) {
    if (definition[method] === undefined) continue;
    wrapped[method] = async (context: Parameters<typeof definition.execute>[0]) => {
      closing.throwIfAborted();
      const signal = AbortSignal.any([context.signal, closing]);
      const result = Promise.resolve(definition[method]?.({ ...context, signal }));
      return waitUnlessAborted(result, closing);
    };
  }
  return { ...(activity ?? mcp?.kind ?? { name, module: KINDS_OPTION }), definition: wrapped };
}

function listChannels({ notifications, pipelines }: Config, further: readonly string[]): string[] {
  const invalid = further.find((name) => !ChannelName.safeParse(name).success);
  if (invalid !== undefined)
    throw new MandateError('InvalidInput', `channels: "${invalid}" is not a valid channel name.`);
  const { defaults, approvals, routes, webhooks } = notifications;
  const own = pipelines.flatMap(({ notify = [] }) => notify);
  const configured = [defaults, approvals.notify, ...Object.values(routes), webhooks.map(({ name }) => name)].flat();
  return [...new Set([LOG_CHANNEL, MAIL_CHANNEL, PHONE_CHANNEL, SLACK_CHANNEL, ...configured, ...own, ...further])];
}

function createStandIn(name: string, onNotification: Surroundings['onNotification']): Channel {
  return {
    name,
    // Different hosts make the channels independent, as `approvals.requireChannels` may demand.
    ...(name !== LOG_CHANNEL && { host: `${name}.invalid` }),
    shared: true,
    async send({ notification }) {
      onNotification({ ...notification, channel: name });
      return undefined;
    },
  };
}
