import type { Pipeline } from '../../contract/run/pipeline.ts';
import { RunContinuation, type RunInput } from '../../contract/run/run.ts';
import { findRestartStage } from '../../policy/run/missed-actions.ts';
import { findChangedStage, listPipelineChanges } from '../../policy/run/pipeline-changes.ts';
import {
  hasNamedPipeline,
  createRunContinuedFromStage,
  createStageRecord,
  type RunRecord,
  type StageRecord,
} from '../../policy/run/record.ts';
import { listAllStages } from '../../policy/run/stage-paths.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';
import { linkRecoveredActions } from '../agent/turn/predecessors.ts';
import { listAuthors } from '../approval/requester.ts';
import { listChainRequesters } from './earlier-requesters.ts';
import { createInvalidRunError, createStartRefusal } from './invalid-run.ts';
import { updateNamedRequest } from './named-start.ts';

export type ContinuationStore = Pick<
  Store,
  'agents' | 'githubRuns' | 'identities' | 'ledger' | 'outputs' | 'rejections' | 'runs'
>;

export interface Continuation extends RunContinuation {
  readonly earlier: RunRecord;
  /** The earlier request with the new requester, and with the current version of a named pipeline. */
  readonly request: RunInput;
  /** Who else counts as the requester of the new run. */
  readonly authors: string[];
  /** The fields in which its pipeline differs from the earlier run's. */
  readonly changes: string[];
}

type ContinuedStart = Pick<Continuation, 'from' | 'of' | 'earlier'>;

/** Returns undefined if the run does not continue another one. */
export async function checkContinuation(
  input: unknown,
  store: ContinuationStore & Pick<Store, 'accessSettings'>,
): Promise<Continuation | undefined> {
  const { data } = RunContinuation.safeParse(input);
  if (data === undefined) return undefined;
  const earlier = await requireEarlierRun(data, store);
  const request = hasNamedPipeline(earlier) ? await updateNamedRequest(earlier.request, store) : earlier.request;
  requireReusableStages({ ...data, earlier }, request.pipeline);
  return createContinuation(data, earlier, request, store);
}

/** Returns a continuation that was accepted before a restore. `recorded` is its request, if its history has that. */
export async function recoverContinuation(
  input: unknown,
  recorded: RunInput | undefined,
  store: ContinuationStore,
): Promise<Continuation | undefined> {
  const { data } = RunContinuation.safeParse(input);
  if (data === undefined) return undefined;
  const earlier = await requireEarlierRun(data, store);
  return createContinuation(data, earlier, recorded ?? earlier.request, store);
}

async function requireEarlierRun(data: RunContinuation, store: ContinuationStore): Promise<RunRecord> {
  const earlier = await store.runs.get(data.of);
  if (earlier === undefined)
    throw createInvalidRunError(`Run ${data.of} not found, so it cannot be continued. List runs with: mandate runs`);
  if (earlier.request.dryRun)
    throw createInvalidRunError(`Run ${data.of} is a dry run, so it cannot be continued. Start a new run.`);
  if (earlier.endedAt === undefined) {
    throw createInvalidRunError(
      `Run ${data.of} has not ended. Wait for it, or cancel it with: mandate cancel ${quoteIdForShell(data.of)}`,
    );
  }
  if (earlier.prunedAt !== undefined)
    throw createStartRefusal(
      'InvalidInput',
      'earlier_run_erased',
      `Run ${data.of} cannot be continued, because retention removed its content. Start a new run.`,
    );
  return earlier;
}

/** Throws unless the results of the stages before `from` can stand for those stages of this pipeline. */
function requireReusableStages(start: ContinuedStart, pipeline: Pipeline): void {
  const { from, earlier } = start;
  const changed = findChangedStage(earlier, pipeline, from);
  if (changed !== undefined) {
    const reason = `the pipeline has changed at the earlier stage "${changed}"; start from an earlier stage, or start a new run`;
    throw createStageError(start, reason);
  }
  const stages = listAllStages(pipeline, 0).map(createStageRecord);
  const { before } = continueFromStage(start, { ...earlier, stages });
  const missed = findRestartStage(pipeline, before);
  if (missed !== undefined)
    throw createStageError(start, `an action in the earlier stage "${missed.name}" didn't run; start from that stage`);
}

async function createContinuation(
  data: RunContinuation,
  earlier: RunRecord,
  { chaos: _chaos, enforcement: _enforcement, ...request }: RunInput,
  store: ContinuationStore,
): Promise<Continuation> {
  const changes = listPipelineChanges(earlier.request.pipeline, request.pipeline);
  const { from: _from, of: _of, ...own } = data;
  const requesters = await listChainRequesters(data.of, store);
  const authors = await listAuthors(data.requester, requesters, await store.githubRuns.get(data.of), store);
  return { ...data, earlier, authors, changes, request: { ...request, ...own } };
}

export async function inheritEarlierRun(
  continuation: Continuation,
  fresh: RunRecord,
  store: ContinuationStore,
): Promise<RunRecord> {
  const { githubRuns, outputs, rejections } = store;
  const { before, run } = continueFromStage(continuation, fresh);
  const runs = { from: continuation.of, to: fresh.runId };
  await outputs.copyToRun({ ...runs, stages: before.map(({ name }) => name) });
  await rejections.copyToRun(runs);
  await githubRuns.copyToRun(runs, fresh.startedAt);
  await linkRecoveredActions(continuation.of, store);
  // The earlier run may have executed these stages' actions after a restored backup.
  const { restoredFrom, isNamed, continuesNamed = isNamed } = continuation.earlier;
  return { ...run, ...omitUndefined({ restoredFrom, continuesNamed }) };
}

/** Returns the new run with the earlier stages. Throws if it cannot start at this stage. */
function continueFromStage(
  start: ContinuedStart,
  fresh: RunRecord,
): { readonly before: readonly StageRecord[]; readonly run: RunRecord } {
  const continued = createRunContinuedFromStage(start.from, start.earlier, fresh);
  if (continued.ok) return continued;
  throw createStageError(start, continued.message);
}

function createStageError({ from, of }: ContinuedStart, reason: string): Error {
  const message = `Run ${of} cannot be continued from stage ${from}: ${reason}`;
  return createStartRefusal('InvalidInput', 'earlier_results_unusable', message);
}
