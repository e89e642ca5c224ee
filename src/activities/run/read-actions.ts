import { isKnownKind } from '../../contract/dispatch/kinds.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import { findContinuation, listCopiedStages } from '../../policy/run/continuation.ts';
import { listProposedActions, type KindChecks } from '../../policy/run/proposed-actions.ts';
import type { RunActions } from '../../policy/run/stage-actions.ts';
import type { Store } from '../../store/open.ts';
import { digestKeyForLedger } from '../dispatch/proposed-key.ts';

/** The web UI may lack the kinds' modules. */
export const KIND_CHECKS: KindChecks = {
  isValid: (action) => !isKnownKind(action.kind) || parseActionWithItsKind(action).ok,
  digestKey: digestKeyForLedger,
};

/** Reads what a run's agents have proposed, including in the runs that it continues. */
export async function readRunActions(runId: string, store: Pick<Store, 'ledger' | 'runs'>): Promise<RunActions> {
  const entries = await store.ledger.listEntries({ run: runId });
  const own = listProposedActions(entries, KIND_CHECKS);
  const continuation = findContinuation(entries);
  if (continuation === undefined) return { current: own, restarted: [] };

  const copied = listCopiedStages(await store.runs.get(runId), continuation.from);
  const earlier = await readRunActions(continuation.of, store);
  // An operator may have found out since that a repeated action had no effect the first time.
  const failed = [...earlier.current, ...earlier.restarted].filter(({ status }) => status === 'completed_with_error');
  const checked = own.map((action) =>
    failed.some(({ actionId }) => actionId === action.repeats) ? { ...action, repeats: undefined } : action,
  );
  return {
    current: [...earlier.current.filter(({ stage }) => copied.has(stage)), ...checked],
    restarted: [...earlier.restarted, ...earlier.current.filter(({ stage }) => !copied.has(stage))],
  };
}
