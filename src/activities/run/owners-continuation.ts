import { RunContinuation } from '../../contract/run/run.ts';
import { createFailure } from '../../failures.ts';
import { roleOfAccount, type Roles } from '../../policy/roles.ts';
import { findRestartStage } from '../../policy/run/missed-actions.ts';
import { validateNamedRunId } from '../../policy/run/named-start.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { SCHEDULED_AT } from '../../policy/run/run-id.ts';
import type { Store } from '../../store/open.ts';
import { isRunOwner } from '../../store/read-visibility.ts';
import { createStartRefusal } from './invalid-run.ts';
import { listNamedPipelines, readStarter } from './named-start.ts';

type Deps = Roles & { readonly store: Pick<Store, 'accessSettings' | 'principals' | 'runs'> };

const GENERATED_ID = /^[\da-f]{16}$/;

/**
 * Returns whether someone who isn't an operator continues a run of a pipeline that they own. Fails as NotAllowed if they
 * ask for more than an owner may.
 */
export async function isOwnersContinuation(id: string, given: unknown, runId: string, deps: Deps): Promise<boolean> {
  const { data: continuation } = RunContinuation.safeParse(given);
  if (continuation === undefined) return false;
  const person = await readStarter(id, deps);
  if (roleOfAccount(person, deps) !== 'person' || !(await isRunOwner(person, continuation.of, deps.store)))
    return false;

  const earlier = (await deps.store.runs.get(continuation.of)) as RunRecord;
  rejectExcess(continuation, earlier);
  const wrongId = await validateRunId(runId, earlier, deps);
  if (wrongId !== undefined) throw createFailure('NotAllowed', wrongId);
  return true;
}

function rejectExcess({ chaos, enforcement }: RunContinuation, earlier: RunRecord): void {
  if ((chaos ?? enforcement) !== undefined)
    throw createFailure('NotAllowed', 'Only operators can set "chaos" or "enforcement" for a run.');
  // Repeating a finished run would use the approvals of its gates a second time.
  const isFinished = findRestartStage(earlier.request.pipeline, earlier.stages) === undefined;
  if (earlier.endedAt === undefined || !isFinished) return;
  const message = `Run ${earlier.runId} has nothing left to continue. Start a new run, or ask an operator to repeat it.`;
  throw createStartRefusal('NotAllowed', 'earlier_run_finished', message);
}

/** Like a starter, an owner mustn't take the ID of a schedule's run, or of another pipeline's. */
async function validateRunId(runId: string, earlier: RunRecord, { store }: Deps): Promise<string | undefined> {
  if (GENERATED_ID.test(runId)) return undefined;
  if (SCHEDULED_AT.test(runId))
    return 'Run IDs that end with a time are reserved for schedules. Choose a different ID.';
  return validateNamedRunId(runId, earlier.request.pipeline.name, await listNamedPipelines(store));
}
