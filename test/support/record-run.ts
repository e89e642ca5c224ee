import type { RunRecord } from '../../src/policy/run/record.ts';
import type { Store } from '../../src/store/open.ts';
import { aGate, aRunRequest } from './pipelines.ts';
import { openRun } from './run-lifecycle.ts';

export interface RunOrigin extends Partial<Pick<RunRecord, 'isNamed' | 'continuesNamed' | 'isRequesterProven'>> {
  readonly pipeline: string;
  readonly requester: string;
  /** The run that it continues. */
  readonly of?: string | undefined;
}

/** Stores the start of a run whose agents a test drives by itself. */
export async function recordRun(
  store: Store,
  runId: string,
  { pipeline, requester, of, ...marks }: RunOrigin,
): Promise<RunRecord> {
  const nowMs = Date.now();
  const run = {
    ...openRun({ ...aRunRequest([aGate()], { name: pipeline }), requester }).run,
    runId,
    workflowId: `run/${runId}`,
    startedAt: new Date(nowMs).toISOString(),
    isRequesterProven: true,
    ...marks,
  };
  const body = { pipeline, requester, ...(of !== undefined && { continues: { of, from: 'pay' } }) };
  const facts = [{ run: runId, agent: null, type: 'run.started', body } as const];
  await store.runs.upsert({ id: runId, seen: 0, call: 'open', nowMs }, () => ({ run, facts, answer: null }));
  return run;
}
