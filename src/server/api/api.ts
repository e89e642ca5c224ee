import { Hono, type Context, type MiddlewareHandler } from 'hono';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import { createInvalidInputError, MandateError } from '../../client/error.ts';
import { explainMissingServer } from '../../client/unavailable.ts';
import { OPERATIONS, type AnswerOf, type ApiError, type Operation, type OperationName } from '../../contract/api.ts';
import { listFaults, toPlainFault } from '../../contract/issues.ts';
import { PROTOCOL, PROTOCOL_HEADER } from '../../contract/protocol.ts';
import { InvalidJson, parseStrictJsonInput } from '../../contract/strict-json.ts';
import { isRecord } from '../../values/own-value.ts';
import type { AgentCallHandler } from '../agent-calls.ts';
import { limitBodySize } from '../limit-body.ts';
import { logToStderr } from '../log.ts';
import { readStops } from '../agent-calls/laptops.ts';
import { requireProtocol } from '../require-protocol.ts';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { UsedRunId } from '../start-named.ts';
import { streamJsonLines, SAY_EVERY_MS, STREAM_MS, streamEvents } from '../streams.ts';
import { createAgentHandlers, type AgentRequest } from './agent-handlers.ts';
import { checkAgentKey, LapsedKey, RevokedKey, type KeyHolder } from './agent-key.ts';
import { createApiHandlers, type ApiRequest } from './handlers.ts';
import { requireAccess } from './caller.ts';
import { createOpenApiDocument } from './document.ts';
import { filterOptions } from '../filter-options.ts';

// Fits an action and a pipeline, of at most 256 KB each.
const MAX_BODY_BYTES = 1024 * 1024;

const MAX_DISCARDED_BYTES = 128 * 1024 * 1024;

// These say what has already happened, so no version check may refuse them.
const REPORTS: readonly string[] = ['reportCall', 'watchCall', 'releaseCall'] satisfies OperationName[];

export function createApiRoutes(options: ServerOptions, hooks?: AgentCallHandler): Page {
  const api: Page = new Hono<PageEnv>();
  // Created on demand, because it would delay each start.
  let document: ReturnType<typeof createOpenApiDocument> | undefined;

  const { log = logToStderr } = options;
  const logFailure = ({ method, path }: Context['req'], error: unknown): void => {
    const why = error instanceof Error ? error.stack : String(error);
    log({ level: 'ERROR', message: 'an API request failed', method, path, error: why });
  };

  api.onError(async (error, context) => {
    if (!(error instanceof MandateError)) logFailure(context.req, error);
    const isExpired = error instanceof LapsedKey && !(error instanceof RevokedKey);
    if (!isExpired || !context.req.path.endsWith(OPERATIONS.hook.path)) return sendErrorResponse(context, error);
    const { id: agent } = error.holder;
    return sendErrorResponse(context, error, { agent, ...(await readStops(options.store, agent)) });
  });
  api.use((context, next) => {
    context.header(PROTOCOL_HEADER, String(PROTOCOL));
    return next();
  });
  const operations = Object.entries<Operation>(OPERATIONS);
  const agentAnswers = createAgentHandlers(options, hooks) as Readonly<
    Record<string, (request: AgentRequest<never>) => unknown>
  >;
  for (const [name, operation] of operations) {
    if (operation.agents === undefined) continue;
    api.post(toRoute(operation), ...guardAgentBody(name, operation.agents.maxBytes), async (context) => {
      const { id: agent, keyId } = await findKeyHolder(context, name);
      const input = checkInput(await readAgentBody(context, name), operation) as never;
      const connection = { signal: context.req.raw.signal, checkCaller: () => checkAgentKey(keyId, options.store) };
      const request = { agent, path: context.req.param() as never, input, connection };
      return context.json((await agentAnswers[name]?.(request)) as object);
    });
  }
  api.use(
    limitBodySize({
      maxSize: MAX_BODY_BYTES,
      onError: () => {
        throw new MandateError('InvalidInput', `The request body is too large. Send at most ${MAX_BODY_BYTES} bytes.`);
      },
    }),
  );
  api.get('/openapi.json', (context) => context.json((document ??= createOpenApiDocument())));
  for (const [name, operation] of operations.filter(([, { agents }]) => agents === undefined)) {
    api.on(operation.method, toRoute(operation), async (context) => {
      context.header('Cache-Control', 'no-store');
      requireProtocol(context.req.header(PROTOCOL_HEADER));
      const caller = await context.get('caller');
      const filtered = await filterOptions(caller, caller.role, options);
      requireAccess(caller, operation, filtered);
      const ending = new AbortController();
      const asking = {
        caller,
        path: context.req.param(),
        input: checkInput(await readInput(context, operation), operation),
        lastEventId: requireValidLastEventId(context),
        signal: ending.signal,
      };
      const answers = createApiHandlers(filtered) as Readonly<Record<string, (asking: ApiRequest<never>) => unknown>>;
      const answer = await answers[name]?.(asking);
      const isQueued = operation.queues === true && (answer as AnswerOf<'namedRun'>).status === 'queued';
      if (operation.streams === undefined) return context.json(answer as object, isQueued ? 202 : 200);
      // Tells event readers not to reconnect.
      if (answer === undefined) return context.body(null, 204);
      if (operation.streams === 'lines') return streamJsonLines(context, answer as AsyncIterable<unknown>);
      return streamEventsUntilTimeout(context, answer as AsyncIterable<Event>, ending, (error) =>
        logFailure(context.req, error),
      );
    });
  }
  api.all('*', (context) => {
    const { method, path } = context.req;
    const message = `Unknown operation: ${method} ${path}; see /api/openapi.json`;
    return context.json<ApiError>({ error: { type: 'InvalidInput', message } }, 404);
  });
  return api;
}

function toRoute({ path }: Operation): string {
  return path.replaceAll(/\{(\w+)\}/g, ':$1');
}

/** Lets a report with a lapsed key pass. The gate accepts it only from the holder of the claim. */
async function findKeyHolder(context: Context<PageEnv>, operation: string): Promise<KeyHolder> {
  try {
    return await context.get('agent');
  } catch (error) {
    if (error instanceof LapsedKey && operation === 'reportCall') return error.holder;
    throw error;
  }
}

/** Checks the key before the body is read, and then the body's size. */
function guardAgentBody(operation: string, maxSize: number): [MiddlewareHandler<PageEnv>, MiddlewareHandler<PageEnv>] {
  const message = `The request is larger than ${maxSize} bytes, so nothing was done. Send less data, or refer to it by a path or an address.`;
  return [
    async (context, next) => {
      await findKeyHolder(context, operation);
      await next();
    },
    limitBodySize({
      maxSize,
      async onError(context) {
        await discardBody(context.req.raw.body);
        return context.json<ApiError>({ error: { type: 'InvalidInput', message } }, 413);
      },
    }),
  ];
}

/** Reads on, because a client that is still sending would see a closed connection instead of the answer. */
async function discardBody(body: ReadableStream<Uint8Array> | null): Promise<void> {
  if (body === null || body.locked) return;
  let bytes = 0;
  for await (const chunk of body.values({ preventCancel: true }))
    if ((bytes += chunk.length) > MAX_DISCARDED_BYTES) return;
}

/** Checks the agent's version first, because the body of another version may not fit the schema. */
async function readAgentBody({ req }: Context, operation: string): Promise<unknown> {
  const given = requireValidJsonBody(await req.text());
  if (!isRecord(given)) return given;
  const { protocol = req.header(PROTOCOL_HEADER), ...body } = given;
  const isReport = REPORTS.includes(operation) || body['unstarted'] === true;
  if (!isReport) requireProtocol(protocol);
  return body;
}

async function readInput({ req }: Context, { method }: Operation): Promise<unknown> {
  return method === 'get' ? req.query() : requireValidJsonBody(await req.text());
}

function checkInput(given: unknown, { method, input, agents }: Operation): unknown {
  if (input === undefined) return undefined;
  const { data, error } = input.safeParse(given);
  if (error !== undefined) throw createInvalidInputError(listFaults(error, given));
  // The input of people may be signed, so it is passed on without defaults.
  return method === 'get' || agents !== undefined ? data : given;
}

function requireValidJsonBody(text: string): unknown {
  try {
    return parseStrictJsonInput(text);
  } catch (error) {
    if (!(error instanceof InvalidJson)) throw error;
    throw new MandateError('InvalidInput', `The request body is not valid JSON. Correct the body: ${error.message}`);
  }
}

function requireValidLastEventId({ req }: Context): number | undefined {
  const given = req.header('Last-Event-ID') ?? '';
  if (given === '') return undefined;
  if (/^\d{1,15}$/.test(given)) return Number(given);
  throw new MandateError(
    'InvalidInput',
    `The header Last-Event-ID is ${JSON.stringify(given)}, but must be the number of the last received event.`,
  );
}

interface Event {
  readonly type: string;
  readonly position: number;
}

/**
 * Streams events. An error ends the stream and is only logged, because the status was already sent. Readers reconnect.
 */
function streamEventsUntilTimeout(
  context: Context,
  events: AsyncIterable<Event>,
  ending: AbortController,
  onFailure: (error: unknown) => void,
): Response {
  return streamEvents(context, async (sse) => {
    const end = setTimeout(() => ending.abort(), STREAM_MS);
    const alive = setInterval(() => void sse.write(': still here\n\n'), SAY_EVERY_MS);
    sse.onAbort(() => ending.abort());
    try {
      for await (const event of events) {
        if (ending.signal.aborted) return;
        await sse.writeSSE({ id: String(event.position), event: event.type, data: JSON.stringify(event) });
      }
    } catch (error) {
      if (!ending.signal.aborted) onFailure(error);
    } finally {
      clearTimeout(end);
      clearInterval(alive);
    }
  });
}

const STATUS: Readonly<Record<MandateError['type'], ContentfulStatusCode>> = {
  InvalidInput: 400,
  InvalidRequest: 400,
  VersionMismatch: 400,
  NotSignedIn: 401,
  NotAllowed: 403,
  UnknownRun: 404,
  UnknownRequest: 404,
  UnknownSchedule: 404,
  UnknownSession: 404,
  Frozen: 409,
  NotEnded: 409,
  RunFailed: 409,
  RequestFailed: 409,
  NoWorker: 503,
  Unavailable: 503,
};

function sendErrorResponse(context: Context, thrown: unknown, copy?: ApiError['error']['copy']): Response {
  const advice =
    'If you were changing something, the change may have been made: check the current state before you try again.';
  const error =
    thrown instanceof MandateError
      ? thrown
      : (explainMissingServer(thrown, advice) ??
        new MandateError('Unavailable', `The server failed to answer. ${advice}`, { cause: thrown }));
  const { type } = error;
  const faults = error.faults.map(toPlainFault);
  if (type === 'NotSignedIn') context.header('WWW-Authenticate', 'Bearer');
  const where = faults.length === 0 ? {} : { field: faults[0]?.path ?? '', faults };
  const revoked = error instanceof RevokedKey && { isRevoked: true as const };
  const body: ApiError = { error: { type, message: error.message, ...where, ...revoked, ...(copy && { copy }) } };
  return context.json(body, error instanceof UsedRunId ? 409 : STATUS[type]);
}
