import { MandateError } from '../client/error.ts';
import { runWorkflowId } from '../contract/ids.ts';
import { validateRunWorkflowId } from '../policy/run/run-id.ts';
import type { ServerOptions } from './routes.ts';

export type PendingStart =
  { readonly is: 'opened' | 'queued' | 'unknown' } | { readonly is: 'refused'; readonly error: MandateError };

/** Returns what has become of a person's start whose run isn't in the database. Other people's starts are unknown. */
export async function findPendingStart(
  person: string,
  runId: string,
  { mandate, store }: Pick<ServerOptions, 'mandate' | 'store'>,
): Promise<PendingStart> {
  const workflowId = runWorkflowId(runId);
  if (validateRunWorkflowId(workflowId) !== undefined) return { is: 'unknown' };
  if (!(await store.requesters.hasSent(person, workflowId))) return { is: 'unknown' };
  try {
    await mandate.show(runId);
    return { is: 'opened' };
  } catch (error) {
    if (!(error instanceof MandateError)) throw error;
    if (error.type === 'NoWorker') return { is: 'queued' };
    if (error.type === 'RunFailed') return { is: 'refused', error };
    if (error.type === 'UnknownRun') return { is: 'unknown' };
    throw error;
  }
}
