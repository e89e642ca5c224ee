import { hostname } from 'node:os';
import { createLog, type LogSettings } from '../config/log.ts';
import { newId } from '../lib/new-id.ts';
import { WARNINGS_RUN } from '../policy/warnings.ts';
import type { Ledger } from '../store/ledger.ts';

interface RejectionDeps {
  readonly ledger: Pick<Ledger, 'append'>;
  readonly logSettings: LogSettings;
  /** Resolves once the kinds have loaded. A module can reject a promise before it has named its credentials. */
  readonly secrets: Promise<readonly string[]>;
}

const ALERT_EVERY_MS = 3_600_000;

/**
 * Logs unhandled rejections and alerts the operators, for the rest of this process's life. Node would exit instead, so
 * one kind's missing `await` would interrupt all other actions.
 */
export function reportUnhandledRejections({ ledger, logSettings, secrets }: RejectionDeps): void {
  // If the kinds fail to load, the process ends with that error.
  const logging = secrets.then((values) => createLog(logSettings, values)).catch(() => undefined);
  let nextAlertMs = 0;

  const report = async (reason: unknown): Promise<void> => {
    const log = await logging;
    if (log === undefined) return;
    log('ERROR', 'unhandled promise rejection; the process keeps running', { error: toLoggable(reason) });
    if (performance.now() < nextAlertMs) return;
    nextAlertMs = performance.now() + ALERT_EVERY_MS;
    await recordRejection(ledger).catch((error: unknown) => {
      nextAlertMs = 0;
      log('ERROR', 'cannot alert the operators to an unhandled promise rejection', { error });
    });
  };
  // A failed report must not become the next unhandled rejection.
  process.on('unhandledRejection', (reason) => void report(reason).catch(() => undefined));
}

/** Leaves out other values, such as an HTTP response with all of its request's headers. */
function toLoggable(reason: unknown): Error | string {
  if (reason instanceof Error || typeof reason === 'string') return reason;
  return `a value of type ${typeof reason}, instead of an Error`;
}

/** The entry triggers the alert. It omits the error, which may quote personal data that could never be erased. */
async function recordRejection(ledger: RejectionDeps['ledger']): Promise<void> {
  await ledger.append([
    {
      entryId: `${WARNINGS_RUN}/rejection/${newId()}`,
      run: WARNINGS_RUN,
      agent: null,
      type: 'worker.unhandled_rejection',
      time: new Date().toISOString(),
      body: { host: hostname(), pid: process.pid },
    },
  ]);
}
