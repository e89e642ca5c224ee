import { readKnownServer } from '../../config/mcp/files.ts';
import { MAX_CONTEXT_BYTES } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { AttemptOutcome } from '../../contract/dispatch/limits.ts';
import { JsonObject, type Json } from '../../contract/json.ts';
import { errorMessage } from '../../contract/text.ts';
import { FactFault, leaveToPerson, type FactProblem } from '../../judge/facts/fault.ts';
import { gatherFacts, type Fetch } from '../../judge/facts/gather.ts';
import type { FactPlan } from '../../judge/facts/plan.ts';
import type { NamedSource } from '../../judge/facts/source.ts';
import { isToolDenied } from '../../judge/tool-rules.ts';
import type { FetchOutcome, Greeting, ReadLease } from '../../integrations/mcp/gate.ts';
import { isReadingTool } from '../../integrations/mcp/judgement.ts';
import { OUTDATED } from '../../integrations/mcp/results.ts';
import { explainFetchFailure, RETRY_FETCH } from './fetch-problems.ts';
import { isPaused, NotRead, passBreaker, recordReading } from './reading.ts';
import type { Exchange } from './session.ts';
import { identifySubject } from './subjects.ts';
import { checkUnmarkedFetch } from './unmarked-fetch.ts';

// The limits for one call.
const MAX_FETCHES = 20;
const MAX_SECONDS = 10;

const TOO_MANY: FactProblem = {
  cause: `the call needs more than ${MAX_FETCHES} fetches`,
  advice:
    'If the call lists several items, split it into smaller calls. Otherwise tell the user that a person must first change the rules to fetch less.',
};

const INVALID_JSON: FactProblem = {
  cause: "the server's response is nested too deeply, or contains invalid text",
  advice: leaveToPerson('correct the data on the server, or change the rules to use other fields'),
};

/** The tool whose call needs facts. */
export interface CalledTool {
  readonly target: NonNullable<Greeting['target']>;
  readonly name: string;
  readonly isReading: boolean;
}

/** Thrown if another changing call holds the subject of a fetch. */
export class SubjectHeld extends Error {
  readonly subject: string;

  constructor(subject: string) {
    super('another call holds the subject');
    this.subject = subject;
  }
}

/** Returns the facts of each plan. A changing call then holds their subjects. Throws {@link FactFault}. */
export async function fetchFacts(
  plans: readonly (FactPlan | undefined)[],
  input: JsonObject,
  called: CalledTool,
  exchange: Exchange,
): Promise<(JsonObject | undefined)[]> {
  const { session, attempt } = exchange;
  const endMs = performance.now() + MAX_SECONDS * 1_000;
  // A project's file and applied rules often need the same order.
  const started = new Map<string, Promise<Json>>();
  let hasEnded = false;

  const fetch: Fetch = async (source, given) => {
    // After one fetch has failed, its siblings must not take subjects that no one would release.
    if (hasEnded) throw new Error('the call needs no more facts');
    if (!JsonObject.safeParse(given).success) throw new FactFault(source, INVALID_JSON);
    const key = digestOf([source.tool, given]);
    const known = started.get(key);
    if (known !== undefined) return known;
    if (started.size >= MAX_FETCHES) throw new FactFault(source, TOO_MANY);
    const subject = identifySubject(`${called.target.name}/${source.tool}`, given);
    if (!called.isReading && !session.shared.subjects.take(subject, attempt)) throw new SubjectHeld(subject);
    const value = fetchOne({ source, input: given, endMs }, called, exchange);
    started.set(key, value);
    return value;
  };
  try {
    return await Promise.all(plans.map(async (plan) => plan && checkKept(await gatherFacts(plan, input, fetch), plan)));
  } finally {
    hasEnded = true;
  }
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
  if (fetch === undefined) throw new NotRead(`Not done. ${OUTDATED}`);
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
  return new Promise((resolve) => {
    const giveUp = (detail: string): void => resolve({ failure: 'no answer', detail });
    const timer = setTimeout(giveUp, ms, `the fetches of a call may take ${MAX_SECONDS} s`);
    void outcome.then(resolve, (error: unknown) => giveUp(errorMessage(error))).finally(() => clearTimeout(timer));
  });
}

/** Fetched facts are stored like those of `govern`, and so have the same limits. */
function checkKept(facts: JsonObject, { sources }: FactPlan): JsonObject {
  const sizes = Object.entries(sources).map(([name, source]) => {
    const fact = { [name]: facts[name] ?? null };
    if (!JsonObject.safeParse(fact).success) throw new FactFault({ ...source, name }, INVALID_JSON);
    return { source: { ...source, name }, bytes: Buffer.byteLength(JSON.stringify(fact)) };
  });
  const total = sizes.reduce((sum, { bytes }) => sum + bytes, 0);
  if (total <= MAX_CONTEXT_BYTES) return facts;
  const { source } = sizes.reduce((largest, each) => (each.bytes > largest.bytes ? each : largest));
  throw new FactFault(source, {
    cause: `the rules use ${Math.ceil(total / 1_024)} KB of facts for this call, and the limit is ${MAX_CONTEXT_BYTES / 1_024} KB`,
    advice: leaveToPerson(`change the rules to use smaller fields of context.${source.name}, or to fetch less`),
  });
}
