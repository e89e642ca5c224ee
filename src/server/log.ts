import { createLog, type LogSettings } from '../config/log.ts';

/** An entry of the page's log: a refusal, a sign-in or an error. */
export interface PageEvent {
  readonly level: 'INFO' | 'WARN' | 'ERROR';
  readonly message: string;
  readonly [detail: string]: string | undefined;
}

/** Returns a log that writes to standard error, like that of workers. */
export function createPageLog({ level = 'INFO', format }: LogSettings): (event: PageEvent) => void {
  const log = createLog({ level, format });
  return ({ level: eventLevel, message, ...details }) => log(eventLevel, message, { role: 'page', ...details });
}

export const logToStderr = createPageLog({});
