import type { Config } from './config.ts';

interface SettingWarning {
  readonly detail: string;
  readonly todo: string;
}

/** Returns a warning if `hardening` has only `alerts`, because its author hardly wants the default limits. */
export function findImplicitLimits({ hasImplicitLimits, hardening, configFile }: Config): SettingWarning | undefined {
  if (!hasImplicitLimits || hardening === undefined) return undefined;
  const { cooldown, hourlyCap, alerts = [] } = hardening;
  return {
    detail: `"hardening" in ${configFile} has only "alerts", but turns on the default limits, such as ${hourlyCap} actions an hour and ${cooldown?.seconds} seconds between two calls of a tool`,
    todo: `for alerts without limits, replace that section with "alerts: [${alerts.join(', ')}]"; to keep the limits, add "hourlyCap: ${hourlyCap}" to it`,
  };
}

/** Warns at the start of a server. Other commands stay silent, because they run often. */
export function warnAboutLimits(config: Config, say: (line: string) => void): void {
  const warning = findImplicitLimits(config);
  if (warning !== undefined) say(`Allowed calls may be delayed: ${warning.detail}; ${warning.todo}.`);
}
