import type { Context } from 'hono';
import { listKindNames } from '../../contract/dispatch/kinds.ts';
import { NO_REASON } from '../../policy/pause.ts';
import { missingPermissionText, permissionNeededToWithdraw } from '../../policy/roles.ts';
import type { Html } from '../frame/icon.tsx';
import { addAgentRoutes } from './agent-routes.tsx';
import { INCOMPLETE, Notice, type PageNotice } from '../frame/message.tsx';
import { giveOrderWithNotice, PLAIN_ORDER_WORDS } from '../frame/order-notice.tsx';
import { ordersOf } from '../orders.ts';
import { LimitsPage, ActiveStandingApprovalsPage } from './records.tsx';
import type { PageEnv, Page } from '../routes.ts';
import { describeStandingScope } from './standing-scope.ts';

/** Adds the pages of agents, standing approvals and limits, where operators can change them. */
export function addRecordRoutes(app: Page): void {
  addAgentRoutes(app);
  app.get('/mandates', async (context) => {
    const { store } = context.get('options');
    const withdrawn = await store.standingApprovals.get(context.req.query('withdrawn') ?? '');
    if (typeof withdrawn?.withdrawnAt !== 'string') return showActiveStandingApprovals(context);
    return showActiveStandingApprovals(
      context,
      <Notice>The standing approval is withdrawn. New actions need approval again.</Notice>,
    );
  });
  app.post('/mandates', async (context) => {
    const options = context.get('options');
    const { store } = options;
    const { withdraw: id } = await context.req.parseBody();
    if (typeof id !== 'string') return showActiveStandingApprovals(context, INCOMPLETE.notice, 400);
    const { person: by, isOperator } = context.get('viewer');
    const act = permissionNeededToWithdraw(by, await store.standingApprovals.get(id));
    const refusal = missingPermissionText(act, isOperator ? 'operator' : 'person', options);
    if (refusal !== undefined) return showActiveStandingApprovals(context, <Notice isBad>{refusal}</Notice>, 403);
    await store.standingApprovals.withdraw({ id, by, reason: NO_REASON, time: new Date().toISOString() });
    return context.redirect(`/mandates?withdrawn=${encodeURIComponent(id)}`, 303);
  });

  app.get('/limits', (context) => showLimits(context));
  app.post('/limits', async (context) => {
    const { order } = await context.req.parseBody();
    if (order !== 'pause' && order !== 'resume' && order !== 'reset') return showLimits(context, INCOMPLETE);
    const result = await giveOrderWithNotice(
      context,
      () => ordersOf(context.get('session'), context.get('options')).orderLimits({ order, reason: NO_REASON }),
      PLAIN_ORDER_WORDS,
    );
    // Redirects, so that a reload does not repeat the order.
    return result.status === 200 ? context.redirect('/limits', 303) : showLimits(context, result);
  });

  async function showActiveStandingApprovals(
    context: Context<PageEnv>,
    notice?: Html,
    status: 200 | 400 | 403 = 200,
  ): Promise<Response> {
    const { store, loadRules } = context.get('options');
    const { clock } = context.get('viewer');
    const active = await store.standingApprovals.list({ liveAt: new Date().toISOString() });
    const rows = await Promise.all(
      active.map(async (each) => ({
        ...each,
        covers: await describeStandingScope(each.scope, loadRules, clock),
      })),
    );
    return context.html(
      <ActiveStandingApprovalsPage viewer={context.get('viewer')} rows={rows} notice={notice} />,
      status,
    );
  }

  async function showLimits(context: Context<PageEnv>, { notice, status = 200 }: PageNotice = {}): Promise<Response> {
    const { store, limits } = context.get('options');
    const now = new Date().toISOString();
    const rows = await store.limits.listActiveLimits({
      limits,
      perAgent: limits?.perAgent,
      tools: listKindNames(),
      now,
    });
    const hasAgentLimits = limits?.perAgent !== undefined;
    return context.html(<LimitsPage viewer={context.get('viewer')} {...{ rows, notice, hasAgentLimits }} />, status);
  }
}
