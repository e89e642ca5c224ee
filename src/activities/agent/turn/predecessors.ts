import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import { agentWorkflowId } from '../../../contract/ids.ts';
import { RunContinuation } from '../../../contract/run/run.ts';
import { isInsideStage, isTopLevelStage } from '../../../policy/run/stage-paths.ts';
import type { Store } from '../../../store/open.ts';

const Continues = RunContinuation.pick({ from: true, of: true });

/** Returns the workflow IDs of a stage in the runs that its run restarts with `mandate run --of`. */
export async function listStagePredecessors(
  { runId, path, stage }: AgentRunInput,
  store: Pick<Store, 'ledger' | 'runs'>,
): Promise<string[]> {
  const predecessors: string[] = [];
  for (let run = await findContinuedRun(runId, store); run !== undefined; run = await findContinuedRun(run, store)) {
    const stages = (await store.runs.get(run))?.stages ?? [];
    const topLevel = stages.filter((each) => isTopLevelStage(each.path));
    const own = topLevel.find((each) => each.path === path || isInsideStage(path, each.path));
    // Only `--from` repeats a completed stage, and whoever uses it asks for the stage's effects again.
    if (own?.status === 'completed') break;
    predecessors.push(agentWorkflowId(run, stage.name));
  }
  return predecessors;
}

async function findContinuedRun(run: string, { ledger }: Pick<Store, 'ledger'>): Promise<string | undefined> {
  const [started] = await ledger.listEntries({ run, type: 'run.started' });
  return Continues.safeParse(started?.body['continues']).data?.of;
}
