import type { AttemptOutcome } from '../../../contract/dispatch/limits.ts';
import type { FailedFetch, FetchedFact, RunFetch } from '../../../kinds/tool-servers.ts';
import { fitsWait, type TurnedAway } from '../../../lib/rate-limit-wait.ts';
import { waitAtMost } from '../../../lib/wait.ts';
import { assessRead } from '../../../policy/agent/read-health.ts';
import { passReadBreaker, recordInReadBreaker, type ReadBreakers } from '../../../rules/fetch/breakers.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { readFetchAnswer } from '../fetch.ts';
import type { FetchFailure } from '../gate.ts';
import { findAnyError } from '../meaning.ts';
import type { ServerSession } from './session.ts';

type Rated = readonly [FetchedFact, AttemptOutcome];

/** Calls a tool for the rules, unless its circuit breaker is open. */
export async function fetchInSession(
  session: ServerSession,
  fetch: RunFetch,
  breakers: ReadBreakers,
): Promise<FetchedFact> {
  const name = `${fetch.server}/${fetch.tool}`;
  const lease = passReadBreaker(breakers, name);
  if ('openSeconds' in lease)
    return { cause: 'busy', reason: `${name} has failed repeatedly, so its circuit breaker is open` };
  const [fetched, outcome] = await send(session, fetch, name);
  recordInReadBreaker(breakers, name, lease, outcome);
  return fetched;
}

async function send(session: ServerSession, { server, tool, input, endMs }: RunFetch, name: string): Promise<Rated> {
  const obstacle = await waitAtMost(session.verifyTool(tool, input), endMs - Date.now(), 'late');
  // It keeps starting, and the next try finds it.
  if (obstacle === 'late')
    return [{ cause: 'busy', reason: `the MCP server ${server} isn't ready yet`, isStarting: true }, 'waiting'];
  if (obstacle !== undefined) {
    // This reason quotes no result. An open breaker would hide a lasting one.
    const reason = `${name} is unavailable. ${obstacle.reason}`;
    return obstacle.cause === 'busy' ? toBusy(reason, obstacle, endMs) : [{ cause: 'down', reason }, 'waiting'];
  }

  const leftMs = Math.max(endMs - Date.now(), 1);
  const answer = await waitAtMost(session.fetch(tool, input, Math.ceil(leftMs / 1_000)), leftMs, undefined);
  if (answer === undefined) return toBusy(`the MCP server ${server} didn't answer in time`, {}, endMs);
  if ('cause' in answer) {
    if (answer.cause === 'down' || answer.cause === 'refused')
      return [{ cause: 'down', reason: `the MCP server refused the call to ${name}` }, 'waiting'];
    const problem = answer.cause === 'busy' ? 'is too busy or unreachable' : 'gave no answer';
    return toBusy(`the MCP server ${server} ${problem}`, answer, endMs);
  }
  const read = readFetchAnswer(answer, findAnyError(session.server, answer));
  // An error that the server sends shows that it works.
  return ['value' in read ? read : explainAnswer(read, name), 'success'];
}

/** A break that the fetch can wait for is no failure, or the waits alone would open the breaker. */
function toBusy(reason: string, { retryAfterSeconds, isRateLimit }: TurnedAway, endMs: number): Rated {
  const canWait = retryAfterSeconds !== undefined && fitsWait(retryAfterSeconds, endMs);
  return [
    { cause: 'busy', reason, ...omitUndefined({ retryAfterSeconds, isRateLimit }) },
    canWait ? 'waiting' : 'failure',
  ];
}

function explainAnswer({ failure, detail = '' }: FetchFailure, name: string): FailedFetch {
  if (failure === 'input') return { cause: 'down', reason: `${name} asked for input, which Mandate can't give` };
  if (failure === 'no text') return { cause: 'error', reason: `${name} returned neither text nor structured content` };
  // Only this detail is in Mandate's own words.
  if (failure === 'too large') return { cause: 'error', reason: `the response of ${name} is too large (${detail})` };
  const health = assessRead({ outcome: 'failed', reason: detail, isToolError: true });
  const cause = health === 'served' || health === 'unclear' ? 'error' : 'down';
  return { cause, reason: `${name} returned an error, or a result that looks like one` };
}
