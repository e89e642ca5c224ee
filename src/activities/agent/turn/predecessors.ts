import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import type { EarlierAction } from '../../../contract/agent/protocol.ts';
import { agentWorkflowId, lostAgentId } from '../../../contract/ids.ts';
import type { LedgerEntry } from '../../../contract/ledger.ts';
import { findContinuation } from '../../../policy/run/continuation.ts';
import { isInsideStage, isTopLevelStage } from '../../../policy/run/stage-paths.ts';
import type { Store } from '../../../store/open.ts';
import { PAGE, readPages } from '../../../store/operations/pages.ts';

/** Returns the actions of an agent and of its predecessors, oldest first. */
export async function listStageActions(
  id: string,
  spec: AgentRunInput,
  store: Pick<Store, 'agents' | 'ledger' | 'runs'>,
): Promise<EarlierAction[]> {
  return store.agents.listEarlierActions([id, ...(await listStagePredecessors(spec, store))]);
}

/** Returns the workflow IDs of a stage in the runs that its run restarts with `--of`, and in their other restarts. */
export async function listStagePredecessors(
  { runId, path, stage }: AgentRunInput,
  store: Pick<Store, 'ledger' | 'runs'>,
): Promise<string[]> {
  let first: string | undefined;
  for (let run = await findContinuedRun(runId, store); run !== undefined; run = await findContinuedRun(run, store)) {
    const stages = (await store.runs.get(run))?.stages ?? [];
    const topLevel = stages.filter((each) => isTopLevelStage(each.path));
    const own = topLevel.find((each) => each.path === path || isInsideStage(path, each.path));
    // Only `--from` repeats a completed stage, and whoever uses it asks for the stage's effects again.
    if (own?.status === 'completed') break;
    first = run;
  }
  const runs = first === undefined ? [] : await listWithRestarts(first, store);
  return runs.filter((run) => run !== runId).flatMap((run) => [agentWorkflowId(run, stage.name), lostAgentId(run)]);
}

/** Someone who repeats `mandate run --of A` restarts A again, although the first restart may have had effects too. */
async function listWithRestarts(first: string, { ledger }: Pick<Store, 'ledger'>): Promise<string[]> {
  const [started] = await ledger.listEntries({ run: first, type: 'run.started' });
  const readStarts = (last = started): Promise<LedgerEntry[]> =>
    ledger.listEntries({ type: 'run.started', afterPosition: last?.position, limit: PAGE });
  const runs = new Set([first]);
  for await (const page of readPages(readStarts))
    for (const entry of page) if (runs.has(findContinuation([entry])?.of ?? '')) runs.add(entry.run);
  return [...runs];
}

/** Returns the run that this one restarts with `--of`. */
export async function findContinuedRun(run: string, { ledger }: Pick<Store, 'ledger'>): Promise<string | undefined> {
  return findContinuation(await ledger.listEntries({ run, type: 'run.started' }))?.of;
}
