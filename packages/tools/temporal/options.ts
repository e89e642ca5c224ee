import type { Context } from '@temporalio/activity';
import { GOVERN_OPTIONS, requireKnownOptions, requireValidOptions, type GovernOptions } from '../options.ts';

const FOR_TOOLS = ['name', 'later', 'pause', 'waitSeconds', 'withdrawOnAbort'] as const;
type ForTools = (typeof FOR_TOOLS)[number] | 'session';

export const DEFAULT_POLL_SECONDS = 60;

export interface PluginOptions<Input = Record<string, unknown>> extends Omit<GovernOptions<Input>, ForTools> {
  /**
   * The activities to govern. Rules know them by these names. If you pass the functions here and not to the worker, a
   * worker without the plugin cannot run them.
   */
  readonly activities: readonly string[] | Readonly<Record<string, (...args: never[]) => unknown>>;
  /** Default: the id of the workflow. */
  readonly session?: string | ((activity: Context) => string) | undefined;
  /**
   * For activities that are the tools of a model: returns a refusal as text instead of failing, adds notes, and asks a
   * person about an equal or reworded call.
   */
  readonly forModel?: boolean | undefined;
  /** The longest time between two questions to Mandate while an activity waits. Default: 60. */
  readonly maxPollSeconds?: number | undefined;
}

export function requirePluginOptions(options: PluginOptions<never>): void {
  const inherited = GOVERN_OPTIONS.filter((name) => !FOR_TOOLS.some((each) => each === name));
  requireKnownOptions('MandatePlugin', options, ['activities', 'forModel', 'maxPollSeconds', ...inherited]);
  const { activities: _names, forModel: _forModel, maxPollSeconds: _seconds, ...shared } = options;
  requireValidOptions(shared as GovernOptions);
}
