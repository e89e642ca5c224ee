import type { Reader } from '../../client/reader.ts';
import { readConfig, type Config } from '../../config/config.ts';
import { replaceConfiguredKindNames } from '../../config/kind-names.ts';
import type { LimitView } from '../../contract/dispatch/limits.ts';
import { isToolSubject } from '../../contract/dispatch/subject.ts';
import { splitNames } from '../../contract/tool-name.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { withReader } from '../access/reader.ts';
import { usageError } from '../errors.ts';
import { parseToolOption } from '../kind-option.ts';
import { printAnswer, printToStderr, formatTable } from '../output.ts';
import { formatDuration, formatAge } from '../times.ts';

export async function printLimits({ json = false, ...options }: ChoiceOptions & { json?: boolean }): Promise<void> {
  const config = readConfig(process.env);
  const { agent } = parseLimitTarget(options, config);
  const tool = options.tool === undefined ? undefined : parseToolOption(options.tool, config);
  replaceConfiguredKindNames(config);
  const read = async (reader: Reader) => ({
    configured: await hasLimits(reader),
    layers: await reader.limits({ tool, agent }),
  });
  const shown = await withReader(read, { prefersStore: true });
  printAnswer(json, shown, () => limitsText(shown.layers));
  if (!json && !shown.configured) {
    printToStderr(
      'No limits are configured, so actions run as often as they are approved. Actions still wait while they are paused, or while an external service asks for a delay. To set limits, add a "hardening" section to the configuration file (MANDATE_CONFIG), and restart the server; see docs/reference/rate-limits.md.',
    );
  }
}

// A cooldown, an hourly cap, a breaker and a cut-out: once for all agents together, and once for each.
const ALL_LAYERS = 8;

/** Returns whether the server has a limit. Those for each agent are listed only if a query names one. */
async function hasLimits(reader: Reader): Promise<boolean> {
  const layers = await reader.limits({ agent: 'any' });
  return layers.filter(({ state }) => state === 'off').length < ALL_LAYERS;
}

/** Options that select limits. */
export interface ChoiceOptions {
  readonly tool?: string;
  readonly agent?: string;
}

export interface Choice {
  readonly tool: string | undefined;
  readonly agent: string | undefined;
}

function parseLimitTarget({ tool, agent }: ChoiceOptions, config: Config): Choice {
  if (agent !== undefined && (agent.trim() === '' || agent.length > 200 || /\p{Cc}/u.test(agent))) {
    throw usageError(`--agent ${quoteInvalidValue(agent)} is not a valid ID: use 1 to 200 printable characters.`, {
      field: 'agent',
      given: agent,
    });
  }
  return { tool: tool === undefined ? undefined : parseOrderedName(tool, config), agent: agent?.trim() };
}

/** Reads the target of an order. A name that looks like a misspelled kind can be resumed if it's paused. */
export async function readOrderedTarget(order: string, options: ChoiceOptions, config: Config): Promise<Choice> {
  try {
    return parseLimitTarget(options, config);
  } catch (error) {
    if (order !== 'resume') throw error;
    const { tool, agent } = options;
    const pauses = await withReader((reader) => reader.pauses(), { prefersStore: true, config }).catch(() => []);
    if (pauses.some((pause) => pause.tool === tool && pause.agent === agent)) return { tool, agent };
    throw error;
  }
}

/** Leaves `tool:` off a name that could be a kind's, because this machine may not know all of the server's kinds. */
function parseOrderedName(text: string, config: Config): string {
  const subject = parseToolOption(text, config);
  const namesOnlyTools = isToolSubject(text) || splitNames(subject).every((name) => name.includes('/'));
  return namesOnlyTools ? subject : subject.replace(/^tool:/, '');
}

function limitsText(layers: readonly LimitView[]): string {
  return formatTable(
    ['scope', 'limit', 'kind', 'state', 'wait', ''],
    layers.map((view) => [
      view.scope,
      view.layer,
      view.tool ?? 'all',
      view.state,
      view.retryInSeconds === null
        ? 'until resumed'
        : view.retryInSeconds > 0
          ? formatDuration(view.retryInSeconds * 1_000)
          : '',
      limitDetailsText(view),
    ]),
    'No limits.',
  );
}

function limitDetailsText({ used, of, consecutiveFailures = 0, by, since: from, reason, provider }: LimitView): string {
  if (by !== undefined && from !== undefined) return `by ${by} ${formatAge(from)} ago: ${reason ?? ''}`;
  if (reason !== undefined) return provider === undefined ? reason : `${provider}: ${reason}`;
  if (used !== undefined) return `${used} of ${of} actions`;
  return consecutiveFailures > 0 ? `failures: ${consecutiveFailures}` : '';
}
