import { RESULT_OUTPUT } from '../../contract/agent/workflow-turn.ts';
import type { Json } from '../../contract/json.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { AgentResult, RunReport, StageResult } from '../../contract/run/run.ts';
import { sumCost } from '../../policy/agent/cost.ts';
import { findContinuation, listCopiedStages } from '../../policy/run/continuation.ts';
import { buildReport, shortenReport, sortByImportance } from '../../policy/run/report.ts';
import { DAMAGED_RESULT, ERASED_RESULT, mapResultChecksums, omitLargeResult } from '../../policy/run/stage-results.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { readActionTitles } from './action-titles.ts';
import { readAppliedPlans } from './read-plans.ts';

type ReportStore = Pick<Store, 'agents' | 'ledger' | 'outputs' | 'pauses' | 'requests' | 'runs'>;

// Results are only added while the report stays below the size at which Temporal warns of a payload.
const MAX_REPORT_BYTES = 500_000;
// Plans say what wasn't done, so they may fill the payload, apart from what a codec adds.
const MAX_BYTES_WITH_PLANS = 1_400_000;
// More actions don't fit into a report.
const MAX_TITLES = 2_000;

/** An unknown run has an empty `runId`. By default, the report fits into one of Temporal's payloads. */
export async function readRunReport(
  runId: string,
  store: ReportStore,
  maxBytes = MAX_BYTES_WITH_PLANS,
): Promise<RunReport> {
  const entries = await store.ledger.listEntries({ run: runId });
  const report = shortenReport(await addLatestUsage(await addTitles(buildReport(entries), store), store));
  const checksums = await readResultChecksums(runId, entries, store);
  const stages: StageResult[] = [];
  let freeBytes = MAX_REPORT_BYTES - countJsonBytes(report);
  for (const stage of report.stages) {
    const stored = await readStoredResult(runId, stage.name, checksums.get(stage.name), store);
    const isTooLarge = stored.result !== undefined && countJsonBytes(stored) > freeBytes;
    const shown = isTooLarge ? omitLargeResult(runId, stage.name) : stored;
    freeBytes -= countJsonBytes(shown);
    stages.push({ ...stage, ...shown });
  }
  const plans = await readAppliedPlans(runId, store, maxBytes - countJsonBytes({ ...report, stages }));
  return { ...report, stages, ...omitUndefined({ plans }) };
}

/** The ledger has no title of a run, and only the first title of an action. */
async function addTitles(report: RunReport, store: ReportStore): Promise<RunReport> {
  const run = await store.runs.get(report.runId);
  const { title, objective } = run?.label ?? {};
  const ids = sortByImportance(report.effects)
    .slice(0, MAX_TITLES)
    .map(({ draftId }) => draftId);
  const titles = await readActionTitles(ids, store);
  const effects = report.effects.map((each) => ({ ...each, ...omitUndefined({ title: titles.get(each.draftId) }) }));
  return { ...report, ...omitUndefined({ title, objective, dryRun: run?.request.dryRun }), effects };
}

/** The ledger lacks the model calls of a turn that is still open, or that was cut off with its workflow. */
async function addLatestUsage(report: RunReport, store: ReportStore): Promise<RunReport> {
  const latest = await store.runs.mapUsage(report.runId);
  const stages = report.stages.map((stage) => ({ ...stage, ...omitUndefined({ usage: latest.get(stage.name) }) }));
  return { ...report, ...omitUndefined({ cost: sumCost(stages) }), stages };
}

/** Returns one stage's result, whatever its size. */
export async function readAgentResult(runId: string, stage: string, store: ReportStore): Promise<AgentResult> {
  const checksums = await readResultChecksums(runId, await store.ledger.listEntries({ run: runId }), store);
  return readStoredResult(runId, stage, checksums.get(stage), store);
}

/** A continued run has copies of its first stages' outputs, but their ledger entries stay with the earlier run. */
async function readResultChecksums(
  runId: string,
  entries: readonly LedgerEntry[],
  store: ReportStore,
): Promise<Map<string, string>> {
  const own = mapResultChecksums(entries);
  const continuation = findContinuation(entries);
  if (continuation === undefined) return own;
  const { of: run, from } = continuation;
  const copied = listCopiedStages(await store.runs.get(runId), from);
  const earlier = await readResultChecksums(run, await store.ledger.listEntries({ run }), store);
  return new Map([...[...earlier].filter(([stage]) => copied.has(stage)), ...own]);
}

async function readStoredResult(
  run: string,
  stage: string,
  checksum: string | undefined,
  { outputs, runs }: ReportStore,
): Promise<AgentResult> {
  if (checksum === undefined) return {};
  const stored = await outputs.findIntactContent({ run, stage, phase: 'EXECUTE', name: RESULT_OUTPUT, checksum });
  // The media type is stored next to the data.
  if (stored !== undefined) return { result: redactSecretsIn((stored as { readonly content: Json }).content) };
  return (await runs.get(run))?.prunedAt === undefined ? DAMAGED_RESULT : ERASED_RESULT;
}
