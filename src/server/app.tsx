import { Hono, type Context } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { csrf } from 'hono/csrf';
import { HTTPException } from 'hono/http-exception';
import { routePath } from 'hono/route';
import { secureHeaders } from 'hono/secure-headers';
import { getCookie } from 'hono/cookie';
import { explainMissingServer } from '../client/unavailable.ts';
import { ownValue } from '../values/own-value.ts';
import { missingPermissionText, operatorsText, roleOf, type RolePermission, type Role } from '../policy/roles.ts';
import { AGENT_CALLS_PATH, type AgentCallHandler } from './agent-calls.ts';
import { isAgentPath } from './api/agent-handlers.ts';
import { authenticateAgent } from './api/agent-key.ts';
import { createApiRoutes } from './api/api.ts';
import { authenticateCaller } from './api/caller.ts';
import { ASSETS } from './assets.ts';
import { Clock } from './frame/clock.ts';
import { addLedgerChangeStreamRoute } from './events.ts';
import type { Viewer } from './frame/frame.tsx';
import { findEmptyPlaces } from './frame/places.ts';
import { addGithubWebhook } from './github-events.ts';
import { addInboxRoutes } from './approval/inbox-routes.tsx';
import { addLedgerRoutes } from './record/ledger-routes.tsx';
import { logToStderr } from './log.ts';
import { addMcpRoutes } from './mcp/routes.ts';
import { MessagePage } from './frame/message.tsx';
import { addOverviewRoute } from './overview/overview-route.tsx';
import { addVisitRoute } from './overview/visit-routes.tsx';
import { readClientAddress, createRateLimiter, type Rate } from './sign-in/rate-limits.ts';
import { addRecordRoutes } from './record/record-routes.tsx';
import type { PageEnv, Page, ServerOptions } from './routes.ts';
import { addRequestRoutes } from './approval/request-routes.tsx';
import { addRulesRoutes } from './rules/rules-routes.tsx';
import { addRunRoutes } from './run/run-routes.tsx';
import { addGlobalStopRoutes } from './run/global-stop.tsx';
import { createInstallationId, isOwnForm, resumeLoginSession, type LoginSession } from './sign-in/session.ts';
import { addSlackRoute } from './slack-requests.ts';
import { addAccountRoutes, addSignInRoutes, getSafeNextPath } from './sign-in/sign-in-routes.tsx';
import { createUnsentFormPage } from './sign-in/unsent-form.tsx';
import { FailedCalls } from './failed-calls.ts';
import { addHealthRoutes, createReadiness } from './health.ts';
import { addStatusRoute } from './status.tsx';

// Fits the longest reason and edit, even if each character is percent-encoded.
const MAX_BODY_BYTES = 1024 * 1024;
// GitHub limits its payloads to 25 MB.
const MAX_EVENT_BYTES = 25 * MAX_BODY_BYTES;

/** Creates the web page and the API. After the sign-in, each form needs the token of its session. */
export function createApp(options: ServerOptions, agentCalls?: AgentCallHandler): Page {
  const { store, page, log = logToStderr } = options;
  const rates = createRateLimiter(options.mostAMinute);
  const app: Page = new Hono<PageEnv>();
  let installation: string | undefined;
  const failedCalls = new FailedCalls();
  const readReadiness = createReadiness({ ...options, areCallsFailing: () => failedCalls.areFailing });
  const { onServed, traces } = options;
  if (traces !== undefined) {
    for (const path of ['/api/*', '/mcp/*', '/channels/*', '/events/*', AGENT_CALLS_PATH])
      app.use(path, (context, next) =>
        traces.traceRequest(context.req.raw, async () => {
          await next();
          return { route: routePath(context), status: context.res.status };
        }),
      );
  }
  if (onServed !== undefined) {
    app.use(async (context, next) => {
      const startMs = performance.now();
      await next();
      const seconds = (performance.now() - startMs) / 1_000;
      onServed({ route: routePath(context), status: context.res.status, seconds });
    });
  }
  app.use(async (context, next) => {
    await next();
    const { method, path } = context.req;
    if (method === 'POST' && (path === AGENT_CALLS_PATH || isAgentPath(path))) failedCalls.note(context.res.status);
  });
  // Comes first, because agents wait for this route and the rules for browsers do not apply to it.
  if (agentCalls !== undefined) app.post(AGENT_CALLS_PATH, (context) => agentCalls.answerHookRequest(context));
  app.use(
    secureHeaders({
      contentSecurityPolicy: {
        defaultSrc: ["'none'"],
        styleSrc: ["'self'"],
        fontSrc: ["'self'"],
        scriptSrc: ["'self'"],
        connectSrc: ["'self'"],
        formAction: ["'self'"],
        frameAncestors: ["'none'"],
        baseUri: ["'none'"],
      },
      referrerPolicy: 'same-origin',
      strictTransportSecurity: 'max-age=31536000; includeSubDomains',
      xFrameOptions: 'DENY',
    }),
  );
  app.get('/assets/:name', (context) => {
    const asset = ownValue(ASSETS, context.req.param('name'));
    if (asset === undefined) return context.notFound();
    return context.body(asset.content, 200, { 'Content-Type': asset.type, 'Cache-Control': asset.cache });
  });
  addHealthRoutes(app, readReadiness);
  app.get('/health', async (context) => {
    await store.globalStops.getGlobalStop();
    return context.text('ok');
  });
  // The API accepts no cookies, so it comes before the rules for browsers.
  app.use('/api/*', async (context, next) => {
    const authorization = context.req.header('Authorization');
    const isAgent = isAgentPath(context.req.path);
    if (isAgent) context.set('agent', authenticateAgent(authorization, store));
    else context.set('caller', authenticateCaller(authorization, options));
    const id = await context.get(isAgent ? 'agent' : 'caller').then(
      (known) => known.id,
      () => undefined,
    );
    const message = await applyRateLimit(context, isAgent && id !== undefined ? 'by an agent' : 'by the API', id);
    return message === undefined ? next() : context.json({ error: { type: 'Unavailable', message } }, 429);
  });
  app.route('/api', createApiRoutes(options, agentCalls));
  if (options.mcp !== undefined)
    addMcpRoutes(app, options.mcp, options, {
      isOwnOrigin,
      countFailure: (context) => applyRateLimit(context, 'by the API'),
    });
  // These services sign their requests and have no session.
  app.use('/channels/*', bodyLimit({ maxSize: MAX_BODY_BYTES }));
  app.use('/events/*', bodyLimit({ maxSize: MAX_EVENT_BYTES }));
  addSlackRoute(app, options.slack);
  addGithubWebhook(app, options);
  // Other sites may link to the page, but not load parts of it, which could exhaust the rate limit of a shared address.
  app.use(async ({ req, body }, next) => {
    const isLoaded = !['document', undefined].includes(req.header('sec-fetch-dest'));
    return isLoaded && req.header('sec-fetch-site') === 'cross-site' ? body(null, 403) : next();
  });
  app.use(csrf({ origin: isOwnOrigin }), bodyLimit({ maxSize: MAX_BODY_BYTES }));
  app.use(async (context, next) => {
    const isForwarded = context.req.header('x-forwarded-proto') === 'https';
    context.set('isSecure', isForwarded || (page?.url ?? context.req.url).startsWith('https:'));
    context.set('installation', (installation ??= await createInstallationId(store)));
    await next();
    context.header('Cache-Control', 'no-store');
  });
  app.use('/sign-in/*', async (context, next) => {
    const text = await applyRateLimit(context, 'without a session');
    return text === undefined ? next() : sendTooManyRequests(context, text);
  });
  // Only failures count, so that people at a shared address do not lock each other out.
  app.use('/sign-in/*', async (context, next) => {
    await next();
    const text = context.res.status === 403 ? await applyRateLimit(context, 'failed sign-in') : undefined;
    if (text !== undefined) context.res = await sendTooManyRequests(context, text);
  });
  addSignInRoutes(app, { ...options, log });
  app.use(async (context, next) => {
    const session = await resumeLoginSession(context, store);
    const rate = session === undefined ? 'without a session' : 'with a session';
    const text = await applyRateLimit(context, rate, session?.person);
    if (text !== undefined) return sendTooManyRequests(context, text);
    if (session === undefined) {
      const href = `/sign-in?next=${encodeURIComponent(getPagePath(context))}`;
      if (context.req.method !== 'POST' || context.req.path === '/sign-out') return context.redirect(href, 303);
      const why = 'Your sign-in has ended, so nothing was changed. Sign in, and send the form again.';
      return context.html(await createUnsentFormPage(context, { why, link: { href, label: 'Sign in' } }), 401);
    }
    if (context.req.method === 'POST' && !isOwnForm(session, (await context.req.parseBody())['form'])) {
      return sendRefusal(
        context,
        session,
        'This form is invalid or has expired. Nothing was changed. Open the page again, and send the form once more.',
      );
    }
    const role = roleOf({ ...session, id: session.person }, options);
    const refusal = missingPermissionText(getPagePermission(context.req), role, options);
    if (refusal !== undefined) return sendRefusal(context, session, refusal);
    context.set('session', session);
    context.set('viewer', await createViewer(context, session, role));
    return next();
  });
  addAccountRoutes(app, options);
  app.get('/', (context) => context.redirect('/inbox'));
  addOverviewRoute(app, options, readReadiness);
  addInboxRoutes(app, options);
  addVisitRoute(app, options);
  addRequestRoutes(app, options);
  addRunRoutes(app, options);
  addRecordRoutes(app, options);
  addRulesRoutes(app, options);
  addLedgerRoutes(app, options);
  addGlobalStopRoutes(app, options);
  addLedgerChangeStreamRoute(app, options);
  addStatusRoute(app, options, readReadiness);
  app.notFound((context) =>
    context.html(
      <MessagePage title="Not found" text="This page does not exist. Use the menu, or check the address." />,
      404,
    ),
  );
  app.onError((error, context) => {
    // Exceptions of middleware contain a response.
    if (error instanceof HTTPException) return error.getResponse();
    const { method, path } = context.req;
    log({ level: 'ERROR', message: `the page ${path} failed to load`, method, path, error: error.stack });
    const advice =
      'If you sent a form, it may still have taken effect: go back and reload the page before you send the form again.';
    const text = explainMissingServer(error, advice)?.message ?? `The page failed to load. ${advice}`;
    return context.html(<MessagePage title="Error" text={text} />, 503);
  });
  return app;

  /** Checks the origin of a form from browsers that do not send `Sec-Fetch-Site`. */
  function isOwnOrigin(origin: string, { req }: Context): boolean {
    return origin === new URL(req.url).origin || origin === page?.url;
  }

  /** Returns an error text if the client exceeds a rate limit. */
  async function applyRateLimit(context: Context<PageEnv>, what: Rate, person?: string): Promise<string | undefined> {
    const who = person ?? readClientAddress(context, page?.proxies);
    const seconds = await rates.consume(what, who);
    if (seconds === undefined) return undefined;
    log({ level: 'WARN', message: 'too many requests', what, who });
    context.header('Retry-After', String(seconds));
    return `There were too many requests. Try again in ${seconds} seconds.`;
  }

  function sendTooManyRequests(context: Context<PageEnv>, text: string): Response | Promise<Response> {
    return sendMessage(context, 'Too many requests', text, 429);
  }

  function sendRefusal(context: Context<PageEnv>, { person }: LoginSession, why: string): Response | Promise<Response> {
    const { method, path } = context.req;
    log({ level: 'WARN', message: 'refused', person, method, path, why });
    return sendMessage(context, 'Refused', why, 403);
  }

  async function createViewer(
    context: Context<PageEnv>,
    { person, formToken }: LoginSession,
    role: Role,
  ): Promise<Viewer> {
    const [{ mine, all, unknown }, globalStop, emptyPlaces] = await Promise.all([
      store.requests.countLists(person),
      store.globalStops.getGlobalStop(),
      findEmptyPlaces(options),
    ]);
    return {
      person,
      isOperator: role === 'operator',
      isAuditor: role === 'auditor',
      operators: operatorsText(options.operators),
      formToken,
      clock: new Clock(Date.now(), getCookie(context, 'zone')),
      counts: { requests: mine, all, unknown },
      emptyPlaces,
      isStopped: globalStop !== undefined,
      areDecisionsStopped: globalStop?.still.includes('decisions') === true,
    };
  }
}

/** Sends a page with a message. For a form, it has the text that the person typed. */
async function sendMessage(context: Context, title: string, why: string, status: 403 | 429): Promise<Response> {
  const isForm = context.req.method === 'POST' && context.req.path !== '/sign-in';
  const link = { href: getPagePath(context), label: 'Open the page again' };
  const page = isForm ? await createUnsentFormPage(context, { why, link }) : <MessagePage title={title} text={why} />;
  return context.html(page, status);
}

/** Returns the path of the page that a person was on. The address of a form can differ from its page. */
function getPagePath({ req }: Context): string {
  const referrer = req.method === 'POST' ? (req.header('referer') ?? '') : '';
  const { pathname, search } = new URL(URL.canParse(referrer) ? referrer : req.url);
  return getSafeNextPath(pathname + search);
}

/** Returns the permission that a request needs. Unknown forms need that of an operator. */
function getPagePermission({ method, path }: { readonly method: string; readonly path: string }): RolePermission {
  if (method === 'GET' || method === 'HEAD' || path === '/sign-out' || path.startsWith('/rules/')) return 'read';
  return /^\/(requests|inbox|mandates)(\/|$)/.test(path) ? 'decide' : 'operate';
}
