import type { NamedOutcome } from '../../contract/run/named-outcome.ts';
import { explainRunEnd } from '../../policy/run/explain-end.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { buildReport, findFinalAnswer } from '../../policy/run/report.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { findContinuedRun } from '../../store/run/continued-run.ts';

type OutcomeStore = Pick<Store, 'ledger' | 'runs'>;

/** Returns what the starter of a finished run learns about it. A start key can't read the report. */
export async function readNamedOutcome(run: RunRecord, { ledger }: OutcomeStore): Promise<NamedOutcome> {
  const report = buildReport(await ledger.listEntries({ run: run.runId }));
  const statuses = report.effects.map(({ status }) => status);
  return {
    // If a restore has lost the run, only its record has the answer again.
    ...omitUndefined({ answer: findFinalAnswer(report) ?? findFinalAnswer(run), reason: explainRunEnd(run) }),
    actionsRun: statuses.filter((status) => status === 'completed').length,
    actionsUnknown: statuses.filter((status) => status === 'needs_reconciliation' || status === 'executing').length,
  };
}

/** Returns the runs that continue a finished run that was started by name, or one of those in turn, oldest first. */
export async function listContinuations(run: RunRecord, store: OutcomeStore): Promise<RunRecord[]> {
  const chain = new Set([run.runId]);
  const found: RunRecord[] = [];
  for (const id of await store.runs.listNamedContinuations(run.request.pipeline.name, run.startedAt)) {
    if (!chain.has((await findContinuedRun(id, store)) ?? '')) continue;
    chain.add(id);
    const later = await store.runs.get(id);
    if (later !== undefined) found.push(later);
  }
  return found;
}
