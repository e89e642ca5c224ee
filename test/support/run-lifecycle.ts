import type { RunRequest } from '../../src/client.ts';
import { validateRunRequest } from '../../src/policy/run/admission.ts';
import { RunLifecycle } from '../../src/policy/run/run-lifecycle.ts';
import { createRunRecord, type RunRecord, type StageEnd } from '../../src/policy/run/record.ts';

const NOW = Date.parse('2026-01-31T12:00:00.000Z');

/** Creates a run without a server or a store. */
export function openRun(request: RunRequest): RunLifecycle {
  const admitted = validateRunRequest(JSON.parse(JSON.stringify(request)), 'run-1');
  if (!admitted.ok) throw new Error(JSON.stringify(admitted.faults));
  const name = { runId: 'run-1', workflowId: 'run/run-1', execution: 'first' };
  const run = createRunRecord(name, admitted, new Date(NOW).toISOString());
  const changing = new RunLifecycle(run, NOW, () => 'request-1');
  changing.recordStart();
  changing.advance();
  return changing;
}

/** Applies a change to a run, one hour after its start. */
export function changeRun(run: RunRecord, work: (changing: RunLifecycle) => void): RunLifecycle {
  const changing = new RunLifecycle(run, NOW + 3_600_000, () => 'request-1');
  work(changing);
  changing.advance();
  return changing;
}

/** Ends stages by name, with their outputs or an error. */
export function endStages(
  run: RunRecord,
  ends: Readonly<Record<string, StageEnd | 'completed' | 'failed'>>,
): RunRecord {
  return changeRun(run, (changing) => {
    for (const [name, end] of Object.entries(ends)) {
      const path = run.stages.find((stage) => stage.name === name)?.path ?? '';
      const failed = { status: 'failed', run: 'failed', error: 'it broke' } as const;
      changing.applyStageEnd(path, typeof end !== 'string' ? end : end === 'failed' ? failed : { status: end });
    }
  }).run;
}

/** Returns the status of each stage by name. */
export function statusesOf({ stages }: RunRecord): Record<string, string> {
  return Object.fromEntries(stages.map(({ name, status }) => [name, status]));
}
