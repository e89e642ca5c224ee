import { readKnownServer } from '../../config/mcp/files.ts';
import type { AttemptOutcome } from '../../contract/dispatch/limits.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { errorMessage } from '../../contract/text.ts';
import { FactFault, leaveToPerson } from '../../judge/facts/fault.ts';
import type { FactPlan } from '../../judge/facts/plan.ts';
import type { NamedSource } from '../../judge/facts/source.ts';
import { isToolDenied } from '../../judge/tool-rules.ts';
import type { FetchOutcome, Greeting, ReadLease } from '../../integrations/mcp/gate.ts';
import { isReadingTool } from '../../integrations/mcp/judgement.ts';
import { OUTDATED } from '../../integrations/mcp/results.ts';
import { waitAtMost } from '../../lib/wait.ts';
import { fetchPlannedFacts } from '../../rules/fetch/planned-facts.ts';
import { explainFetchFailure, RETRY_FETCH } from './fetch-problems.ts';
import { isPaused, NotRead, passBreaker, recordReading } from './reading.ts';
import type { Exchange } from './session.ts';
import { checkUnmarkedFetch } from './unmarked-fetch.ts';

// The limit for one call.
const MAX_SECONDS = 10;

/** The tool whose call needs facts. */
export interface CalledTool {
  readonly target: NonNullable<Greeting['target']>;
  readonly name: string;
  readonly isReading: boolean;
}

/** Returns the facts of each plan. A changing call then holds their subjects. Throws {@link FactFault}. */
export function fetchFacts(
  plans: readonly (FactPlan | undefined)[],
  input: JsonObject,
  called: CalledTool,
  exchange: Exchange,
): Promise<(JsonObject | undefined)[]> {
  const { session, attempt } = exchange;
  const endMs = performance.now() + MAX_SECONDS * 1_000;
  return fetchPlannedFacts(plans, input, {
    server: called.target.name,
    fetchOne: (source, given) => fetchOne({ source, input: given, endMs }, called, exchange),
    takeSubject: called.isReading ? undefined : (subject) => session.shared.subjects.take(subject, attempt),
  });
}

interface OneFetch {
  readonly source: NamedSource;
  readonly input: JsonObject;
  readonly endMs: number;
}

async function fetchOne({ source, input, endMs }: OneFetch, called: CalledTool, exchange: Exchange): Promise<Json> {
  const { session, agent, fetch } = exchange;
  const { target } = called;
  const tool = `${target.name}/${source.tool}`;
  if (fetch === undefined) throw new Error('This session has no server.');
  if (await isPaused(session, agent, tool)) {
    const advice = leaveToPerson('end the pause, which "mandate status" shows');
    throw new FactFault(source, { cause: `${tool} or its agent is paused`, advice });
  }
  const known = readKnownServer(session.shared.dataFolder, target.id);
  const pinned = (known?.pinned ?? []).filter(({ name }) => name === source.tool);
  const isMarked = pinned.length > 0 && pinned.every(isReadingTool);
  const obstacle = isMarked ? undefined : await checkUnmarkedFetch(session, target, source.tool, input);
  const allowsUnmarked = !isMarked && obstacle === undefined;
  const guardsItself = source.tool === called.name;
  // If a read-only tool guards itself, the request for the call shows its new definition.
  const accepted = guardsItself && isMarked ? undefined : pinned;

  let lease: ReadLease;
  try {
    lease = passBreaker(session, source.tool);
  } catch {
    const cause = `${tool} has failed repeatedly, so its circuit breaker is open`;
    throw new FactFault(source, { cause, advice: RETRY_FETCH });
  }
  const timeoutMs = Math.max(endMs - performance.now(), 1);
  const request = { name: source.tool, input, accepted, allowsUnmarked, timeoutSeconds: Math.ceil(timeoutMs / 1_000) };
  const outcome = await limitTime(fetch(request), timeoutMs);
  recordReading(session, lease, rateForBreaker(outcome));
  if ('value' in outcome) return outcome.value;

  // Only the relay knows whether the server lists the tool, and how it marks it now.
  if (outcome.failure === 'not reading' && obstacle !== undefined) throw new FactFault(source, obstacle);
  if (outcome.failure === 'not reading' && allowsUnmarked) throw new NotRead(`Not done. ${OUTDATED}`);
  const files = [await session.loadRules(), await session.loadAppliedRules?.()];
  const isHidden = files.some((loaded) => loaded !== undefined && isToolDenied(tool, loaded));
  throw new FactFault(source, explainFetchFailure(outcome, tool, !isHidden && !guardsItself));
}

function rateForBreaker(outcome: FetchOutcome): AttemptOutcome {
  // An error that the server sends shows that it works.
  if ('value' in outcome || outcome.failure !== 'no answer') return 'success';
  // An open breaker would hide an expired login behind the advice to retry later.
  return outcome.isFinal === true ? 'waiting' : 'failure';
}

/** The relay has its own limit, but it may hang too, or wait for the start of its server. */
function limitTime(outcome: Promise<FetchOutcome>, ms: number): Promise<FetchOutcome> {
  const giveUp = (detail: string): FetchOutcome => ({ failure: 'no answer', detail });
  const settled = outcome.catch((error: unknown) => giveUp(errorMessage(error)));
  return waitAtMost(settled, ms, giveUp(`the fetches of a call may take ${MAX_SECONDS} s`));
}
