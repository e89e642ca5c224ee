import { z } from 'zod';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { RunContinuation } from '../../contract/run/run.ts';
import type { RunRecord } from './record.ts';
import { endsBeforeStart } from './stage-paths.ts';

const Continues = RunContinuation.pick({ from: true, of: true });

/** Returns the earlier run that these entries' run continues, and the stage at which it starts. */
export function findContinuation(entries: readonly LedgerEntry[]): Pick<RunContinuation, 'from' | 'of'> | undefined {
  const started = entries.find(({ type }) => type === 'run.started');
  return Continues.safeParse(started?.body['continues']).data;
}

const Changes = z.array(z.string());

/** Returns the fields of a named pipeline that had changed when these entries' run continued an earlier one. */
export function findPipelineChanges(entries: readonly LedgerEntry[]): string[] | undefined {
  const started = entries.find(({ type }) => type === 'run.started');
  return Changes.safeParse(started?.body['pipelineChanges']).data;
}

export function describePipelineChanges(changes: readonly string[]): string {
  return `The pipeline has changed since the earlier run: ${changes.join(', ')}.`;
}

/** Returns the names of the stages that a run has copied, if it starts at the stage `from`. */
export function listCopiedStages(run: RunRecord | undefined, from: string): Set<string> {
  const { stages = [] } = run ?? {};
  const first = stages.find(({ name }) => name === from);
  const copied = stages.filter(({ path }) => first !== undefined && endsBeforeStart(path, first.path));
  return new Set(copied.map(({ name }) => name));
}
