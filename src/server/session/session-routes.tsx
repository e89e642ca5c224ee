import type { Context } from 'hono';
import { createReadActivities } from '../../activities/read-activities.ts';
import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import { createCursor, splitCursor, SESSIONS_ORDER } from '../cursor.ts';
import { INCOMPLETE, MessagePage, readReason, runOrderWithNotice } from '../frame/message.tsx';
import type { PageNotice } from '../frame/message.tsx';
import { ordersOf } from '../orders.ts';
import type { Env, Page, ServerOptions } from '../routes.ts';
import { CodingAgentSessionPage } from './session.tsx';
import { CodingAgentSessionListPage } from './sessions.tsx';

const PAGE = 50;

/** Adds the pages of coding agents' sessions, which operators can revoke. */
export function addCodingAgentSessionRoutes(app: Page, options: ServerOptions): void {
  const { store } = options;
  const reads = createReadActivities({ store });

  app.get('/sessions', async (context) => {
    const after = splitCursor(context.req.query('after'), SESSIONS_ORDER);
    const [sessions, counts] = await Promise.all([
      store.agentSessions.list({ limit: PAGE, after }),
      store.runs.countRunsByFilter({}),
    ]);
    const last = sessions.length < PAGE ? undefined : sessions.at(-1);
    const next = last && `/sessions?${new URLSearchParams({ after: createCursor(last, SESSIONS_ORDER) }).toString()}`;
    return context.html(<CodingAgentSessionListPage {...{ viewer: context.get('viewer'), sessions, counts, next }} />);
  });

  app.get('/sessions/:client/:id', (context) => showCodingAgentSession(context));

  app.post('/sessions/:client/:id', async (context) => {
    const { client, id } = context.req.param();
    const { order: given, reason } = await context.req.parseBody();
    const [, order, scope] = /^(revoke|reinstate) (session|client)$/.exec(typeof given === 'string' ? given : '') ?? [];
    if (order === undefined) return showCodingAgentSession(context, INCOMPLETE);
    const agent = scope === 'client' ? client : `${client}/${id}`;
    const wanted = { agent, order: order as 'revoke' | 'reinstate', reason: readReason(reason) };
    const result = await runOrderWithNotice(() => ordersOf(context.get('session'), options).orderAgent(wanted));
    // Redirects, so that a reload does not repeat the order.
    return result.isAccepted
      ? context.redirect(sessionPagePath(`${client}/${id}`), 303)
      : showCodingAgentSession(context, result);
  });

  async function showCodingAgentSession(
    context: Context<Env>,
    { notice, status = 200 }: PageNotice = {},
  ): Promise<Response> {
    const client = context.req.param('client') ?? '';
    const sessionId = `${client}/${context.req.param('id') ?? ''}`;
    const [session, ofSession, ofClient] = await Promise.all([
      reads.readAgentSession({ sessionId }),
      store.trust.get(sessionId),
      store.trust.get(client),
    ]);
    if (session === null) return context.html(<MessagePage title="Not found" text="Session not found." />, 404);
    const revocations = { session: ofSession.revocation, client: ofClient.revocation };
    return context.html(
      <CodingAgentSessionPage {...{ viewer: context.get('viewer'), session, revocations, notice }} />,
      status,
    );
  }
}
