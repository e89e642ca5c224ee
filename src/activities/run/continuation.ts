import { RunContinuation, type RunInput } from '../../contract/run/run.ts';
import { createRunContinuedFromStage, type RunRecord, type StageRecord } from '../../policy/run/record.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';
import { linkRecoveredActions } from '../agent/turn/predecessors.ts';
import { listAuthors } from '../approval/requester.ts';
import { listChainRequesters } from './earlier-requesters.ts';
import { createInvalidRunError } from './invalid-run.ts';

export type ContinuationStore = Pick<
  Store,
  'agents' | 'githubRuns' | 'identities' | 'ledger' | 'outputs' | 'rejections' | 'runs'
>;

export interface Continuation extends RunContinuation {
  readonly earlier: RunRecord;
  /** The earlier request with the new requester. */
  readonly request: RunInput;
  /** Who else counts as the requester of the new run. */
  readonly authors: string[];
}

/** Returns undefined if the run does not continue another one. */
export async function checkContinuation(input: unknown, store: ContinuationStore): Promise<Continuation | undefined> {
  const { data } = RunContinuation.safeParse(input);
  if (data === undefined) return undefined;
  const earlier = await store.runs.get(data.of);
  if (earlier === undefined)
    throw createInvalidRunError(`Run ${data.of} not found, so it cannot be continued. List runs with: mandate runs`);
  if (earlier.endedAt === undefined) {
    throw createInvalidRunError(
      `Run ${data.of} has not ended. Wait for it, or cancel it with: mandate cancel ${quoteIdForShell(data.of)}`,
    );
  }
  if (earlier.prunedAt !== undefined)
    throw createInvalidRunError(
      `Run ${data.of} cannot be continued, because retention removed its content. Start a new run.`,
    );
  // Refuses an impossible stage before the workflow starts.
  continueFromStage({ ...data, earlier }, earlier);
  const { chaos: _chaos, enforcement: _enforcement, ...request } = earlier.request;
  const { from: _from, of: _of, ...own } = data;
  const requesters = await listChainRequesters(data.of, store);
  const authors = await listAuthors(data.requester, requesters, await store.githubRuns.get(data.of), store);
  return { ...data, earlier, authors, request: { ...request, ...own } };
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
  { from, of, earlier }: Pick<Continuation, 'from' | 'of' | 'earlier'>,
  fresh: RunRecord,
): { readonly before: readonly StageRecord[]; readonly run: RunRecord } {
  const continued = createRunContinuedFromStage(from, earlier, fresh);
  if (continued.ok) return continued;
  throw createInvalidRunError(`Run ${of} cannot be continued from stage ${from}: ${continued.message}`);
}
