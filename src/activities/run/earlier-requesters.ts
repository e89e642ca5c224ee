import type { Action } from '../../contract/action.ts';
import { getRequestedStandingApproval, MANDATE_GRANT, StandingApproval } from '../../contract/standing-approval.ts';
import type { Store } from '../../store/open.ts';
import { findContinuedRun } from '../../store/run/continued-run.ts';

type RunStore = Pick<Store, 'ledger' | 'runs'>;

/** Returns who requested a run, and each run that it continues. */
export async function listChainRequesters(last: string | undefined, store: RunStore): Promise<string[]> {
  const requesters: string[] = [];
  for (let id = last; id !== undefined; id = await findContinuedRun(id, store)) {
    const run = await store.runs.get(id);
    if (run !== undefined) requesters.push(run.request.requester);
  }
  return requesters;
}

interface Asked {
  readonly run: string | undefined;
  readonly action: Action;
}

/** Returns who requested the runs that a request's run continues. They chose its pipeline and its inputs. */
export async function listEarlierRequesters({ run, action }: Asked, store: RunStore): Promise<string[]> {
  const id = findCoveredRun(action) ?? run;
  return id === undefined ? [] : listChainRequesters(await findContinuedRun(id, store), store);
}

/** A standing approval for the rest of a run takes the place of that run's requests. */
function findCoveredRun(action: Action): string | undefined {
  if (action.kind !== MANDATE_GRANT) return undefined;
  return StandingApproval.safeParse(getRequestedStandingApproval(action)).data?.scope.run;
}
