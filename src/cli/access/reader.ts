import { createReadActivities } from '../../activities/read-activities.ts';
import { MandateError } from '../../client/error.ts';
import { createReader, type Reader } from '../../client/reader.ts';
import { isNoServerConfigured, readConfig, type Config } from '../../config/config.ts';
import { readDirectly } from '../../contract/read-activities.ts';
import { describeStopCommands, getStopStanding } from '../../display/operations/stop-standing.ts';
import type { Store } from '../../store/open.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { pauseText } from '../dispatch/pause-text.ts';
import { printToStderr } from '../output.ts';
import { connectToRunningServer } from './connect.ts';
import { hasAccessToWorkersStore, withVisibleStore } from './store.ts';

interface ReadOptions {
  /**
   * For pauses, limits, standing approvals and the ledger, which operators need most when Temporal is down: uses the
   * workers' database even if a server is configured, and prints no warning.
   */
  readonly prefersStore?: boolean;
  readonly config?: Config;
}

/**
 * Runs a command that only reads, and warns if everything is stopped. Reads from the local database, which is much
 * faster, unless a server or an API is configured. Only then does `read` get the store.
 */
export async function withReader<T>(
  read: (reader: Reader, store?: Store) => Promise<T>,
  { prefersStore = false, config = readConfig(process.env) }: ReadOptions = {},
): Promise<T> {
  const run = async (reader: Reader, store?: Store): Promise<T> => {
    const answer = await read(reader, store);
    if (!prefersStore) await warnAboutStop(reader);
    return answer;
  };
  let unknown: unknown;
  if (isNoServerConfigured(process.env) || (prefersStore && hasAccessToWorkersStore(config))) {
    try {
      return await withVisibleStore(async (store) => {
        // This shell may lack the server's configuration file.
        const { hardening } = (await store.accessSettings.getLimits()) ?? config;
        return run(createReader(readDirectly(createReadActivities({ store, hardening }))), store);
      }, config);
    } catch (error) {
      if (!(error instanceof MandateError)) throw error;
      unknown = error;
    }
  }
  // The database does not contain new and refused runs.
  const session = await connectToRunningServer(config);
  if (session === undefined) throw unknown;
  try {
    return await run(session.mandate);
  } finally {
    await session.close();
  }
}

/** Prints a warning if an operator has stopped something. */
export async function warnAboutStop(mandate: Pick<Reader, 'standstill'>): Promise<void> {
  // The warning must not make the command fail.
  const { standstill: globalStop } = await mandate.standstill().catch(() => ({ standstill: undefined }));
  if (globalStop === undefined) return;
  const stop = getStopStanding(globalStop);
  printToStderr(`${stop.label}, ${ensureEndPunctuation(pauseText(stop))} ${stop.goesOn} ${describeStopCommands(stop)}`);
}
