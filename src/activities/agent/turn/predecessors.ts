import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import type { EarlierAction } from '../../../contract/agent/protocol.ts';
import { agentWorkflowId, lostAgentId } from '../../../contract/ids.ts';
import type { LedgerEntry } from '../../../contract/ledger.ts';
import { findContinuation } from '../../../policy/run/continuation.ts';
import { findRestartStage } from '../../../policy/run/missed-actions.ts';
import type { RunRecord } from '../../../policy/run/record.ts';
import { endsBeforeStart } from '../../../policy/run/stage-paths.ts';
import type { Store } from '../../../store/open.ts';
import { PAGE, readPages } from '../../../store/operations/pages.ts';
import { findContinuedRun } from '../../../store/run/continued-run.ts';

/** Returns the actions of an agent and of its predecessors, oldest first. */
export async function listStageActions(
  id: string,
  spec: AgentRunInput,
  store: Pick<Store, 'agents' | 'ledger' | 'runs'>,
): Promise<EarlierAction[]> {
  // An action that was recovered without its proposal has no arguments, which would mislead a model.
  const predecessors = (await listRestartedRuns(spec, store)).map((run) => agentWorkflowId(run, spec.stage.name));
  return store.agents.listEarlierActions([id, ...predecessors]);
}

/** Returns the workflow IDs of a stage in the runs that its run restarts with `--of`, and in their other restarts. */
export async function listStagePredecessors(
  spec: AgentRunInput,
  store: Pick<Store, 'ledger' | 'runs'>,
): Promise<string[]> {
  const { name, agent } = spec.stage;
  const runs = await listRestartedRuns(spec, store);
  return runs.flatMap((run) => [agentWorkflowId(run, name), lostAgentId(run, agent.id)]);
}

/** Lets a restart of this run find the actions that a restore has recovered in any of its possible predecessors. */
export async function linkRecoveredActions(
  of: string,
  store: Pick<Store, 'agents' | 'ledger' | 'runs'>,
): Promise<void> {
  const earlier = await findContinuedRun(of, store);
  if (earlier !== undefined) return linkRecoveredActions(earlier, store);

  const chain = await listWithRestarts(of, store);
  for (const runId of chain) {
    const { endedAt, prunedAt } = (await store.runs.get(runId)) ?? {};
    if (endedAt !== undefined && prunedAt === undefined) await store.agents.restoreLostProposals(runId, chain);
  }
}

async function listRestartedRuns(
  { runId, stage }: AgentRunInput,
  store: Pick<Store, 'ledger' | 'runs'>,
): Promise<string[]> {
  let first: string | undefined;
  for (let run = await findContinuedRun(runId, store); run !== undefined; run = await findContinuedRun(run, store)) {
    const earlier = await store.runs.get(run);
    // Only `--from` repeats such a stage, and whoever uses it asks for the stage's effects again.
    if (earlier !== undefined && couldSkip(stage.name, earlier)) break;
    first = run;
  }
  const runs = first === undefined ? [] : await listWithRestarts(first, store);
  return runs.filter((run) => run !== runId);
}

/** Compares names, because a named pipeline's stages may have moved since that run. */
function couldSkip(name: string, { request, stages }: RunRecord): boolean {
  const restart = findRestartStage(request.pipeline, stages);
  if (restart === undefined) return true;
  const own = stages.find((each) => each.name === name);
  return own !== undefined && endsBeforeStart(own.path, restart.path);
}

/** Someone who repeats `mandate run --of A` restarts A again, although the first restart may have had effects too. */
async function listWithRestarts(first: string, { ledger }: Pick<Store, 'ledger'>): Promise<string[]> {
  const started = await ledger.findRunStart(first);
  const readStarts = (last = started): Promise<LedgerEntry[]> => ledger.listContinuingStarts(last?.position ?? 0, PAGE);
  const runs = new Set([first]);
  for await (const page of readPages(readStarts))
    for (const entry of page) if (runs.has(findContinuation([entry])?.of ?? '')) runs.add(entry.run);
  return [...runs];
}
