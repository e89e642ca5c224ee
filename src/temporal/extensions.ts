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
export async function loadExtensions({ payloadKeys, isTraced }: Config): Promise<Extensions> {
  const canTrace = isTraced && findTraceProblem({ isTraced }) === undefined;
  const traces = canTrace ? await (await import('./traces.ts')).startTraces() : undefined;
  const dataConverter =
    payloadKeys === undefined ? undefined : (await import('./encryption.ts')).createDataConverter(payloadKeys);
  return { options: { ...(dataConverter && { dataConverter }), ...(traces && { plugins: [traces.plugin] }) }, traces };
}
