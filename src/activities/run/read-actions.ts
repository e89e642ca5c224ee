import { parseActionWithItsKind } from '../../kinds/table.ts';
import { listProposedActions } from '../../policy/run/proposed-actions.ts';
import type { RunActions } from '../../policy/run/stage-actions.ts';
import type { Store } from '../../store/open.ts';
import { readContinuedRun } from '../agent/turn/predecessors.ts';

/** Reads what a run's agents have proposed, including in the runs that it continues. */
export async function readRunActions(runId: string, store: Pick<Store, 'ledger' | 'runs'>): Promise<RunActions> {
  const entries = await store.ledger.listEntries({ run: runId });
  const own = listProposedActions(entries, (action) => parseActionWithItsKind(action).ok);
  const started = entries.find(({ type }) => type === 'run.started');
  const earlierRun = started && readContinuedRun(started);
  if (earlierRun === undefined) return { current: own, restarted: [] };

  const startedHere = new Set(entries.filter(({ type }) => type === 'stage.started').map(({ body }) => body['name']));
  const { stages = [] } = (await store.runs.get(runId)) ?? {};
  const finished = stages.filter(({ endedAt }) => endedAt !== undefined).map(({ name }) => name);
  const copied = new Set(finished.filter((name) => !startedHere.has(name)));
  const earlier = await readRunActions(earlierRun, store);
  return {
    current: [...earlier.current.filter(({ stage }) => copied.has(stage)), ...own],
    restarted: [...earlier.restarted, ...earlier.current.filter(({ stage }) => !copied.has(stage))],
  };
}
