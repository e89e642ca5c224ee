import type { Context } from 'hono';
import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import type { SessionStage } from '../../store/agent/timeline.ts';
import { asText } from '../../values/own-value.ts';
import { createCursor, splitCursor, SESSIONS_ORDER, TIMELINE_ORDER } from '../cursor.ts';
import { listFirstSteps } from '../frame/first-steps.ts';
import { INCOMPLETE, readReason, sendNotFound, type PageNotice } from '../frame/message.tsx';
import { giveOrderWithNotice, wordAgentOrder } from '../frame/order-notice.tsx';
import { refuseBlankReason } from '../frame/required-reason.tsx';
import { ordersOf } from '../orders.ts';
import { readTimelineEvents } from '../record/timeline-event.ts';
import type { PageEnv, Page } from '../routes.ts';
import { CodingAgentSessionPage, type SessionRun } from './session.tsx';
import { CodingAgentSessionListPage } from './sessions.tsx';
import type { Store } from '../../store/open.ts';

const PAGE = 50;
const CALLS_PER_PAGE = 100;

/** Adds the pages of coding agents' sessions, which operators can revoke. */
export function addCodingAgentSessionRoutes(app: Page): void {
  app.get('/sessions', async (context) => {
    const options = context.get('options');
    const { store } = options;
    const after = splitCursor(context.req.query('after'), SESSIONS_ORDER);
    const sessions = await store.timelines.addNames(await store.agentSessions.list({ limit: PAGE, after }));
    const last = sessions.length < PAGE ? undefined : sessions.at(-1);
    const next = last && `/sessions?${new URLSearchParams({ after: createCursor(last, SESSIONS_ORDER) }).toString()}`;
    const viewer = context.get('viewer');
    const firstSteps = sessions.length === 0 ? await listFirstSteps(viewer, options, { isForSessions: true }) : [];
    const shown = { viewer, firstSteps, sessions, next, hasLaptops: await store.laptops.hasAny() };
    return context.html(<CodingAgentSessionListPage {...shown} />);
  });

  app.get('/sessions/:client/:id', (context) => showCodingAgentSession(context));

  app.post('/sessions/:client/:id', async (context) => {
    const { client, id } = context.req.param();
    const { order: given, reason } = await context.req.parseBody();
    const [, order, scope] = /^(revoke|reinstate) (session|client)$/.exec(asText(given) ?? '') ?? [];
    if (order === undefined) return showCodingAgentSession(context, INCOMPLETE);
    const blank = refuseBlankReason(reason);
    if (blank !== undefined) return showCodingAgentSession(context, blank);
    const agent = scope === 'client' ? client : `${client}/${id}`;
    const wanted = { agent, order: order as 'revoke' | 'reinstate', reason: readReason(reason) };
    const result = await giveOrderWithNotice(
      context,
      () => ordersOf(context.get('session'), context.get('options')).orderAgent(wanted),
      wordAgentOrder(wanted.order),
    );
    // Redirects, so that a reload does not repeat the order.
    return result.isAccepted
      ? context.redirect(sessionPagePath(`${client}/${id}`), 303)
      : showCodingAgentSession(context, result, asText(reason));
  });

  async function showCodingAgentSession(
    context: Context<PageEnv>,
    { notice, status = 200 }: PageNotice = {},
    typedReason?: string,
  ): Promise<Response> {
    const { store } = context.get('options');
    const client = context.req.param('client') ?? '';
    const sessionId = `${client}/${context.req.param('id') ?? ''}`;
    const [stored, stage, ofSession, ofClient] = await Promise.all([
      store.agentSessions.get(sessionId),
      store.timelines.findStage(sessionId),
      store.trust.get(sessionId),
      store.trust.get(client),
    ]);
    const [session] = await store.timelines.addNames(stored === undefined ? [] : [stored]);
    if (session === undefined) return sendNotFound(context, 'Session not found.');
    const after = splitCursor(context.req.query('after'), TIMELINE_ORDER);
    const [items, inRun] = await Promise.all([
      store.timelines.listOfSession({ sessionId, stage, limit: CALLS_PER_PAGE + 1, after }),
      stage && readSessionRun(stage, store),
    ]);
    const viewer = context.get('viewer');
    const events = await readTimelineEvents(items.slice(0, CALLS_PER_PAGE), store, viewer.clock);
    const last = items.length > CALLS_PER_PAGE ? items[CALLS_PER_PAGE - 1] : undefined;
    const more = last && new URLSearchParams({ after: createCursor(last, TIMELINE_ORDER) });
    const next = more && `${sessionPagePath(sessionId)}?${more.toString()}`;
    const revocations = { session: ofSession.revocation, client: ofClient.revocation };
    return context.html(
      <CodingAgentSessionPage {...{ viewer, session, inRun, events, next, revocations, notice, typedReason }} />,
      status,
    );
  }

  async function readSessionRun(stage: SessionStage, store: Store): Promise<SessionRun> {
    return { ...stage, ...(await store.timelines.countStageCalls(stage)) };
  }
}
