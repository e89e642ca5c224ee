import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import type { ToolCall, WatchedCall } from '../../../src/contract/call/call.ts';
import type { SessionWithdrawal } from '../../../src/contract/call/waiting.ts';
import { toText, type Fields } from '../values.ts';
import { warn } from '../warnings.ts';
import { lease, listDue, release } from './due.ts';
import { giveBack, recordWatched, reportOutcome } from './reports.ts';
import type { State } from './state.ts';
import { answerCall } from './wait.ts';
import { listWaiting } from './waiting.ts';
import { withdrawRequest, withdrawWaiting } from './withdraw.ts';

/** An answer that the real server would give too, so that it is no failure of the test. */
class Refusal extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** Returns a server with the routes that an agent key can use. */
export function createFakeServer(state: State, agentKey: string): Server {
  async function respond(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (request.headers.authorization !== `Bearer ${agentKey}`)
      throw new Refusal(401, 'The agent key is not that of this test. Use MANDATE_AGENT_KEY, or the member agentKey.');
    const body = await json(request).catch(() => undefined);
    if (typeof body !== 'object' || body === null) throw new Refusal(400, 'The body must be a JSON object.');
    return route(state, request.url ?? '', body as Fields, () => response.destroyed);
  }

  return createServer((request, response) => {
    const send = (code: number, body: unknown): void => {
      response.writeHead(code, { 'content-type': 'application/json', connection: 'close' }).end(JSON.stringify(body));
      state.announceChange();
    };
    respond(request, response).then(
      (answer) => send(200, answer),
      (error: unknown) => {
        if (!(error instanceof Refusal)) {
          state.failures.push(error);
          warn(toText(error));
        }
        // A client would retry after 500.
        send(error instanceof Refusal ? error.code : 400, { error: { message: toText(error) } });
      },
    );
  });
}

function route(state: State, path: string, body: Fields, hasLeft: () => boolean): unknown {
  const [, id = '', operation] = /^\/api\/calls(?:\/due)?\/([^/]+)\/(\w+)$/.exec(path) ?? [];
  state.markOverdue();
  if (path === '/api/calls' && body['unstarted'] === true) return giveBack(state, readCall(body));
  if (path === '/api/calls') return answerCall(state, readCall(body), hasLeft);
  if (path === '/api/calls/watched') return recordWatched(state, readCall(body) as ToolCall & WatchedCall);
  if (path === '/api/calls/due') return listDue(state);
  if (path === '/api/calls/waiting') return listWaiting(state, readLine('session', body['session']));
  if (path === '/api/calls/waiting/withdrawal') return withdrawWaiting(state, readWithdrawal(body));
  if (operation === 'lease') return lease(state, id, { seconds: 60, ...body } as never);
  if (operation === 'release') return release(state, id, body as never);
  if (operation === 'outcome') return reportOutcome(state, id, body as never);
  if (operation === 'withdraw') return withdrawRequest(state, id, body);
  throw new Refusal(404, `The fake Mandate has no route ${path}.`);
}

/** Adds the defaults, and checks the values that an application chooses. */
function readCall(body: Fields): ToolCall {
  const call = { repeatable: false, store: true, timeoutSeconds: 60, waitSeconds: 0, ...body } as ToolCall;
  const { session, tool, key = tool, timeoutSeconds } = call;
  for (const [name, value] of Object.entries({ session, tool, key })) readLine(name, value);
  if (!Number.isInteger(timeoutSeconds) || timeoutSeconds < 1 || timeoutSeconds > 3_600)
    throw new Refusal(400, `timeoutSeconds: must be a whole number from 1 to 3600, given ${timeoutSeconds}`);
  return { ...call, callId: call.callId || call.attempt };
}

function readWithdrawal(body: Fields): SessionWithdrawal {
  readLine('session', body['session']);
  if (body['actionId'] !== undefined) readLine('actionId', body['actionId']);
  return body as SessionWithdrawal;
}

function readLine(name: string, value: unknown): string {
  if (typeof value === 'string' && /^\P{Cc}{1,200}$/u.test(value)) return value;
  throw new Refusal(400, `${name}: must be one line of 1 to 200 characters, given ${JSON.stringify(value)}`);
}
