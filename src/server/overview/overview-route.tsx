import { loadAlarmsExceptGlobalStop } from '../approval/alarms.tsx';
import { loadItems } from '../approval/requests.tsx';
import type { Clock } from '../frame/clock.ts';
import { listFirstSteps } from '../frame/first-steps.ts';
import type { Readiness } from '../health.ts';
import { listWaitingIds, loadAgentRuns } from '../record/agents.tsx';
import { parsePeriodQuery } from '../record/period.tsx';
import { showCallsById } from '../record/recorded-calls.ts';
import type { Page, ServerOptions } from '../routes.ts';
import type { ActivityFigures } from './activity.tsx';
import { splitPeriod } from './buckets.ts';
import { OverviewPage } from './overview.tsx';
import { findProblems } from './problems.ts';
import { createSuggester } from './suggest-rules.ts';
import { readUnusedApprovals } from './unused-approvals.tsx';
import { createVisitNotice } from './visit-routes.tsx';
import type { Store } from '../../store/open.ts';
import { isOnlyApprover } from '../frame/frame.tsx';

const MAX_ROWS = 4;
const DAYS: Readonly<Record<string, number>> = { '24h': 1, '7d': 7, '30d': 30 };

export function addOverviewRoute(app: Page, server: ServerOptions, readReadiness: () => Promise<Readiness>): void {
  const suggestRules = createSuggester(server);
  app.get('/overview', async (context) => {
    const options = context.get('options');
    const { store } = options;
    const viewer = context.get('viewer');
    const { person, clock, counts } = viewer;
    const wanted = context.req.query('period');
    const shown = parsePeriodQuery({ period: wanted === 'all' ? '30d' : wanted }, clock, '7d');
    const [problems, alarms, unused, waiting, working, activity, suggestions, news] = await Promise.all([
      findProblems(options, readReadiness(), viewer),
      loadAlarmsExceptGlobalStop(options, viewer),
      readUnusedApprovals(store, clock),
      store.requests.listInbox({ who: counts.requests > 0 ? person : undefined, waitingFirst: true, limit: MAX_ROWS }),
      store.roster.listByActivity({ nowMs: clock.nowMs, limit: MAX_ROWS, isBusy: true }),
      // The figures add up everyone's work.
      isOnlyApprover(viewer) ? undefined : readActivity(DAYS[shown.query.period] ?? 7, clock, store),
      viewer.isOperator ? suggestRules(clock) : [],
      createVisitNotice(context, store, 'overview'),
    ]);
    const items = await loadItems(store, waiting, context.get('viewer').clock);
    const runs = await loadAgentRuns(
      working.rows,
      store,
      waiting.flatMap(({ runId }) => runId ?? []),
    );
    const waitingCalls = await showCallsById(listWaitingIds(working.rows), store, clock);
    return context.html(
      <OverviewPage
        {...{ viewer, problems, alarms, unused, waiting, items, runs, working, shown, activity, suggestions, news }}
        waitingCalls={waitingCalls}
        firstSteps={activity === undefined ? await listFirstSteps(viewer, options) : []}
      />,
    );
  });

  /** Returns undefined if no agent has done anything yet. */
  async function readActivity(days: number, clock: Clock, store: Store): Promise<ActivityFigures | undefined> {
    if (!(await store.overview.hasRecord())) return undefined;
    const buckets = splitPeriod(days, clock);
    const [previous, ...figures] = await store.overview.readFigures([buckets.previous, ...buckets.current]);
    return previous && { buckets, figures, previous, measures: await store.overview.listMeasures() };
  }
}
