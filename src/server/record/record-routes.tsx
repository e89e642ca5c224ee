import type { Context } from 'hono';
import { listKindNames } from '../../contract/dispatch/kinds.ts';
import { missingPermissionText, permissionNeededToWithdraw } from '../../policy/roles.ts';
import type { Html } from '../frame/icon.tsx';
import { AgentPage } from './agent.tsx';
import { INCOMPLETE, Notice, runOrderWithNotice, readReason } from '../frame/message.tsx';
import type { PageNotice } from '../frame/message.tsx';
import { ordersOf } from '../orders.ts';
import { AgentsPage, LimitsPage, ActiveStandingApprovalsPage } from './records.tsx';
import type { Env, Page, ServerOptions } from '../routes.ts';
import { CSV_HEAD, listActionCsvRows } from './agent-actions.tsx';
import { streamCsvFile } from './csv.ts';
import { toPeriodWithBounds, parsePeriodQuery } from './period.tsx';
import { recordExport } from './record-export.ts';

const PAGE = 50;

/** Adds the pages of agents, standing approvals and limits, where operators can change them. */
export function addRecordRoutes(app: Page, options: ServerOptions): void {
  const { store, limits } = options;
  app.get('/agents', (context) => showAgents(context));
  app.get('/agents/:id', (context) => showAgent(context));
  app.get('/agents/:id/actions.csv', async (context) => {
    const agent = context.req.param('id');
    const shown = parsePeriodQuery(context.req.query(), context.get('viewer').clock, '7d');
    if (shown.problem !== undefined) return context.text(shown.problem, 400);
    const period = toPeriodWithBounds(shown);
    const origin = options.page?.url ?? new URL(context.req.url).origin;
    await recordExport(store.ledger, { by: context.get('viewer').person, via: 'page', what: 'actions', agent });
    return streamCsvFile(context, CSV_HEAD, listActionCsvRows(store, { agent, period, origin }));
  });
  app.post('/agents/:id', async (context) => {
    const { order, reason } = await context.req.parseBody();
    if (order !== 'revoke' && order !== 'reinstate') return showAgent(context, INCOMPLETE);
    const agent = context.req.param('id');
    const given = { agent, order, reason: readReason(reason) } as const;
    const result = await runOrderWithNotice(() => ordersOf(context.get('session'), options).orderAgent(given));
    // Redirects, so that a reload does not repeat the order.
    return result.isAccepted
      ? context.redirect(`/agents/${encodeURIComponent(agent)}`, 303)
      : showAgent(context, result);
  });

  app.get('/mandates', async (context) => {
    const withdrawn = await store.standingApprovals.get(context.req.query('withdrawn') ?? '');
    if (typeof withdrawn?.withdrawnAt !== 'string') return showActiveStandingApprovals(context);
    return showActiveStandingApprovals(
      context,
      <Notice>The standing approval is withdrawn. New actions need an approval again.</Notice>,
    );
  });
  app.post('/mandates', async (context) => {
    const { withdraw: id } = await context.req.parseBody();
    if (typeof id !== 'string') return showActiveStandingApprovals(context, INCOMPLETE.notice, 400);
    const { person: by, isOperator } = context.get('viewer');
    const act = permissionNeededToWithdraw(by, await store.standingApprovals.get(id));
    const refusal = missingPermissionText(act, isOperator ? 'operator' : 'person', options);
    if (refusal !== undefined) return showActiveStandingApprovals(context, <Notice isBad>{refusal}</Notice>, 403);
    await store.standingApprovals.withdraw({ id, by, reason: 'from the page', time: new Date().toISOString() });
    return context.redirect(`/mandates?withdrawn=${encodeURIComponent(id)}`, 303);
  });

  app.get('/limits', (context) => showLimits(context));
  app.post('/limits', async (context) => {
    const { order } = await context.req.parseBody();
    if (order !== 'pause' && order !== 'resume' && order !== 'reset') return showLimits(context, INCOMPLETE);
    const result = await runOrderWithNotice(() =>
      ordersOf(context.get('session'), options).orderLimits({ order, reason: 'from the page' }),
    );
    // Redirects, so that a reload does not repeat the order.
    return result.status === 200 ? context.redirect('/limits', 303) : showLimits(context, result);
  });

  async function showAgent(context: Context<Env>, { notice, status }: PageNotice = {}): Promise<Response> {
    const agent = context.req.param('id') ?? '';
    const viewer = context.get('viewer');
    const query = context.req.query();
    const shown = parsePeriodQuery(query, viewer.clock, '7d');
    const period = toPeriodWithBounds(shown);
    const [at = '', requestId = ''] = (query['after'] ?? '').split(' ');
    const [trust, record, totals, actions] = await Promise.all([
      store.trust.get(agent),
      store.trust.readTrackRecord(agent),
      store.agents.countActivity({ agent, period }),
      store.agents.listActions({ agent, period, limit: PAGE, after: at === '' ? undefined : { at, requestId } }),
    ]);
    const runs = new Set(actions.map(({ state }) => state.draft?.request.run ?? ''));
    const pipelines = await store.runs.mapRunsToPipelineNames([...runs]);
    const last = actions.length < PAGE ? undefined : actions.at(-1);
    const more = last && { ...shown.query, after: `${last.at} ${last.state.requestId}` };
    const next = more && `/agents/${encodeURIComponent(agent)}?${new URLSearchParams(more).toString()}`;
    return context.html(
      <AgentPage {...{ viewer, trust, record, shown, totals, actions, pipelines, next, notice }} />,
      status,
    );
  }

  async function showAgents(context: Context<Env>): Promise<Response> {
    const rows = await store.trust.listAgents({ after: context.req.query('after'), limit: PAGE });
    const next = rows.length < PAGE ? undefined : `/agents?after=${encodeURIComponent(rows.at(-1)?.agent ?? '')}`;
    return context.html(<AgentsPage viewer={context.get('viewer')} rows={rows} next={next} />);
  }

  async function showActiveStandingApprovals(
    context: Context<Env>,
    notice?: Html,
    status: 200 | 400 | 403 = 200,
  ): Promise<Response> {
    const rows = await store.standingApprovals.list({ liveAt: new Date().toISOString() });
    return context.html(
      <ActiveStandingApprovalsPage viewer={context.get('viewer')} rows={rows} notice={notice} />,
      status,
    );
  }

  async function showLimits(context: Context<Env>, { notice, status = 200 }: PageNotice = {}): Promise<Response> {
    const now = new Date().toISOString();
    const rows = await store.limits.listActiveLimits({
      limits,
      perAgent: limits?.perAgent,
      tools: listKindNames(),
      now,
    });
    return context.html(<LimitsPage viewer={context.get('viewer')} rows={rows} notice={notice} />, status);
  }
}
