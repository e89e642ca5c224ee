import type { DataConverter } from '@temporalio/common';
import type { Config } from '../config/config.ts';
import { findTraceProblem } from './trace-support.ts';
import type { Traces } from './traces.ts';

/** Encryption and traces, as far as they are turned on. */
export interface Extensions {
  /** For each client and worker of Temporal. */
  readonly options: { readonly dataConverter?: DataConverter; readonly plugins?: Traces['plugin'][] };
  readonly traces: Traces | undefined;
}

/** Loads only the code of what is turned on. */
export async function loadExtensions(config: Config): Promise<Extensions> {
  const { isTraced } = config;
  const canTrace = isTraced && findTraceProblem({ isTraced }) === undefined;
  const traces = canTrace ? await (await import('./traces.ts')).startTraces() : undefined;
  const dataConverter = await loadDataConverter(config);
  return { options: { ...(dataConverter && { dataConverter }), ...(traces && { plugins: [traces.plugin] }) }, traces };
}

async function loadDataConverter({ payloadKeys, encryptedSinceMs }: Config): Promise<DataConverter | undefined> {
  if (payloadKeys === undefined) return undefined;
  if (encryptedSinceMs === undefined) return (await import('./encryption.ts')).createDataConverter(payloadKeys);
  return (await import('./guard-codec.ts')).createGuardedConverter(payloadKeys, encryptedSinceMs);
}
