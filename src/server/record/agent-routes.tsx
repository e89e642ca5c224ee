import type { Context } from 'hono';
import { asText } from '../../values/own-value.ts';
import { createCursor, splitCursor, TIMELINE_ORDER } from '../cursor.ts';
import { listFirstSteps } from '../frame/first-steps.ts';
import { INCOMPLETE, readReason, type PageNotice } from '../frame/message.tsx';
import { giveOrderWithNotice, wordAgentOrder } from '../frame/order-notice.tsx';
import { refuseBlankReason } from '../frame/required-reason.tsx';
import { ordersOf } from '../orders.ts';
import type { PageEnv, Page } from '../routes.ts';
import { CSV_HEAD, listActionCsvRows } from './agent-actions.ts';
import { AgentPage, toPeriodQuery } from './agent.tsx';
import { agentPath, AgentsPage, loadAgentRuns, listWaitingIds } from './agents.tsx';
import { streamCsvFile } from './csv.ts';
import { compareRules } from './laptop-state.ts';
import { LaptopsPage } from './laptops.tsx';
import { toPeriodWithBounds, parsePeriodQuery } from './period.tsx';
import { recordExport } from './record-export.ts';
import { showCallsById } from './recorded-calls.ts';
import { readTimelineEvents } from './timeline-event.ts';

const PAGE = 50;
const LATEST_SESSIONS = 5;

/** Adds the lists of agents and laptops, and the page of each agent, where operators can revoke it. */
export function addAgentRoutes(app: Page): void {
  app.get('/agents', async (context) => {
    const options = context.get('options');
    const { store } = options;
    const viewer = context.get('viewer');
    const [{ rows, hasMore }, sessions, hasLaptops] = await Promise.all([
      store.roster.listByActivity({ nowMs: viewer.clock.nowMs, after: context.req.query('after'), limit: PAGE }),
      store.agentSessions.list({ limit: 1 }),
      store.laptops.hasAny(),
    ]);
    const next = hasMore ? `/agents?after=${encodeURIComponent(rows.at(-1)?.agent ?? '')}` : undefined;
    const runs = await loadAgentRuns(rows, store);
    const waitingCalls = await showCallsById(listWaitingIds(rows), store, viewer.clock);
    return context.html(
      <AgentsPage
        {...{ viewer, rows, runs, waitingCalls, hasLaptops, next }}
        hasSessions={sessions.length > 0}
        firstSteps={rows.length === 0 ? await listFirstSteps(viewer, options) : []}
      />,
    );
  });

  app.get('/laptops', async (context) => {
    const { store } = context.get('options');
    const found = await store.laptops.list({ after: context.req.query('after'), limit: PAGE + 1 });
    const laptops = await compareRules(found.slice(0, PAGE), store);
    const next = found.length > PAGE ? `/laptops?after=${encodeURIComponent(laptops.at(-1)?.agent ?? '')}` : undefined;
    return context.html(<LaptopsPage viewer={context.get('viewer')} {...{ laptops, next }} />);
  });

  app.get('/agents/:id', (context) => showAgent(context));

  app.get('/agents/:id/actions.csv', async (context) => {
    const { store, page } = context.get('options');
    const agent = context.req.param('id');
    const shown = parsePeriodQuery(context.req.query(), context.get('viewer').clock, '7d');
    if (shown.problem !== undefined) return context.text(shown.problem, 400);
    const period = toPeriodWithBounds(shown);
    const origin = page?.url ?? new URL(context.req.url).origin;
    await recordExport(store.ledger, { by: context.get('viewer').person, via: 'page', what: 'actions', agent });
    return streamCsvFile(context, CSV_HEAD, listActionCsvRows(store, { agent, period, origin }));
  });

  app.post('/agents/:id', async (context) => {
    const { order, reason } = await context.req.parseBody();
    if (order !== 'revoke' && order !== 'reinstate') return showAgent(context, INCOMPLETE);
    const blank = refuseBlankReason(reason);
    if (blank !== undefined) return showAgent(context, blank);
    const agent = context.req.param('id');
    const given = { agent, order, reason: readReason(reason) } as const;
    const result = await giveOrderWithNotice(
      context,
      () => ordersOf(context.get('session'), context.get('options')).orderAgent(given),
      wordAgentOrder(order),
    );
    // Redirects, so that a reload does not repeat the order.
    return result.isAccepted ? context.redirect(agentPath(agent), 303) : showAgent(context, result, asText(reason));
  });

  async function showAgent(
    context: Context<PageEnv>,
    { notice, status }: PageNotice = {},
    typedReason?: string,
  ): Promise<Response> {
    const { store } = context.get('options');
    const agent = context.req.param('id') ?? '';
    const viewer = context.get('viewer');
    const shown = parsePeriodQuery(context.req.query(), viewer.clock, '7d');
    const period = toPeriodWithBounds(shown);
    const after = splitCursor(context.req.query('after'), TIMELINE_ORDER);
    const [row, record, totals, calls, sessions, items, [laptop]] = await Promise.all([
      store.roster.get(agent, viewer.clock.nowMs),
      store.trust.readTrackRecord(agent),
      store.agents.countActivity({ agent, period }),
      store.agentSessions.countCalls(agent, period),
      store.agentSessions.listOfAgent(agent, LATEST_SESSIONS).then((latest) => store.timelines.addNames(latest)),
      store.timelines.listOfAgent({ agent, period, limit: PAGE + 1, after }),
      store.laptops.list({ agent, limit: 1 }).then((found) => compareRules(found, store)),
    ]);
    const events = await readTimelineEvents(items.slice(0, PAGE), store, viewer.clock);
    const waitingCalls = await showCallsById(listWaitingIds([row]), store, viewer.clock);
    const runs = await loadAgentRuns(
      [row],
      store,
      events.flatMap(({ runId }) => runId ?? []),
    );
    const last = items.length > PAGE ? items[PAGE - 1] : undefined;
    const more = last && new URLSearchParams({ ...toPeriodQuery(shown), after: createCursor(last, TIMELINE_ORDER) });
    const next = more && `${agentPath(agent)}?${more.toString()}`;
    return context.html(
      <AgentPage
        {...{ viewer, row, record, shown, totals, calls, sessions, laptop, events, runs, next, notice }}
        waitingCalls={waitingCalls}
        typedReason={typedReason}
      />,
      status,
    );
  }
}
