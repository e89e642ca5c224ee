import { listKindNames } from '../../contract/dispatch/kinds.ts';
import type { ServerOptions } from '../routes.ts';
import type { MenuItem } from './frame.tsx';

/** Returns the entries of the navigation whose pages have nothing to show. */
export async function findEmptyPlaces({ store, limits }: Pick<ServerOptions, 'store' | 'limits'>): Promise<MenuItem[]> {
  const now = new Date().toISOString();
  const [hasRuns, standing, hasLimits] = await Promise.all([
    store.runs.hasAny(),
    store.standingApprovals.list({ liveAt: now, limit: 1 }),
    Object.keys(limits ?? {}).length > 0 ||
      store.unfiltered.limits
        .listActiveLimits({ limits: undefined, perAgent: undefined, tools: listKindNames(), now })
        .then((layers) => layers.some(({ state }) => state !== 'off')),
  ]);
  const empty: MenuItem[] = [];
  if (!hasRuns && !(await store.accessSettings.getLimits())?.pipelines?.length) empty.push('Runs');
  if (standing.length === 0) empty.push('Standing approvals');
  if (!hasLimits) empty.push('Limits');
  return empty;
}
