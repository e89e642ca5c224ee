import type { JsonObject } from '../../contract/json.ts';
import type { Store } from '../../store/open.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { findContinuedRun } from '../../store/run/continued-run.ts';

/** The inputs of a run that was started by name. In a title or an objective, they look like the author's words. */
export interface StarterInputs {
  readonly starter: string;
  /** Redacted, and with the defaults that the starter kept. */
  readonly values: JsonObject;
}

/** A repeated run keeps its inputs, so they're still those of the first starter. */
export async function readStarterInputs(
  runId: string,
  store: Pick<Store, 'ledger' | 'runs'>,
): Promise<StarterInputs | undefined> {
  const run = await store.runs.get(runId);
  // An optional input that was left out is null.
  const chosen = Object.entries(run?.request.inputs ?? {}).filter(([, value]) => value !== null);
  if (chosen.length === 0) return undefined;
  const values = redactSecretsIn(Object.fromEntries(chosen));
  for (let id: string | undefined = runId; id !== undefined; id = await findContinuedRun(id, store)) {
    const earlier = id === runId ? run : await store.runs.get(id);
    if (earlier?.isNamed === true) return { starter: earlier.request.requester, values };
  }
  return undefined;
}
