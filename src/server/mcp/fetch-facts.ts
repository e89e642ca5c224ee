import { readKnownServer } from '../../config/mcp/files.ts';
import { MAX_CONTEXT_BYTES } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { JsonObject, type Json } from '../../contract/json.ts';
import { errorMessage } from '../../contract/text.ts';
import { FactFault, gatherFacts, type Fetch, type NamedSource } from '../../judge/facts/gather.ts';
import type { FactPlan } from '../../judge/facts/plan.ts';
import type { FetchOutcome, Greeting, ReadLease } from '../../mcp/gate.ts';
import { isReadingTool } from '../../mcp/judgement.ts';
import { OUTDATED } from '../../mcp/results.ts';
import { isPaused, NotRead, passBreaker, recordReading } from './reading.ts';
import type { Exchange } from './session.ts';
import { identifySubject } from './subjects.ts';

// The limits for one call.
const MAX_FETCHES = 20;
const MAX_SECONDS = 10;

const FAILURES = {
  'no answer': 'the server has not answered',
  error: 'the server has answered with an error',
  input: 'the server has asked for input, which a fetch cannot give',
  'too large': 'the answer of the server is too large',
  'no text': 'the answer of the server has neither text nor structured content',
} as const;

// The model may read these, because they say nothing about its subject.
const UNUSABLE = {
  unlisted: 'is no tool of the server',
  'not reading': 'is not declared as a tool that only reads',
  'not accepted': 'is new or has changed; call it once, so that a person can accept its definition',
} as const;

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
    const key = digestOf([source.tool, given]);
    const known = started.get(key);
    if (known !== undefined) return known;
    if (started.size >= MAX_FETCHES)
      throw new FactFault(source, `the call needs more than ${MAX_FETCHES} fetches`, { isPublic: true });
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
  const explain = (cause: string): FactFault => new FactFault(source, cause, { isPublic: true });
  if (fetch === undefined) throw new NotRead(`Not done. ${OUTDATED}`);
  if (await isPaused(session, agent, tool)) throw explain(`${tool} or its agent is paused`);
  const pinned = (readKnownServer(session.shared.dataFolder, target.id)?.pinned ?? []).filter(
    (each) => each.name === source.tool && isReadingTool(each),
  );
  // If a tool guards itself, the request for the call shows its new definition.
  const accepted = source.tool === called.name && pinned.length > 0 ? undefined : pinned;

  let lease: ReadLease;
  try {
    lease = passBreaker(session, source.tool);
  } catch {
    throw explain(`${tool} has failed repeatedly, so its circuit breaker is open; make the same call again later`);
  }
  const timeoutMs = Math.max(endMs - performance.now(), 1);
  const request = { name: source.tool, input, accepted, timeoutSeconds: Math.ceil(timeoutMs / 1_000) };
  const outcome = await limitTime(fetch(request), timeoutMs);
  // An error that the server sends shows that it works.
  recordReading(session, lease, 'failure' in outcome && outcome.failure === 'no answer' ? 'failure' : 'success');
  if ('value' in outcome) return outcome.value;
  const { failure, detail } = outcome;
  if (failure === 'unlisted' || failure === 'not reading' || failure === 'not accepted')
    throw explain(`${tool} ${UNUSABLE[failure]}`);
  throw new FactFault(source, FAILURES[failure], { detail });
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
  let bytes = 0;
  for (const [name, source] of Object.entries(sources)) {
    const fact = { [name]: facts[name] ?? null };
    if (!JsonObject.safeParse(fact).success)
      throw new FactFault({ ...source, name }, 'the answer of the server is nested too deeply, or has invalid text');
    bytes += Buffer.byteLength(JSON.stringify(fact));
    if (bytes <= MAX_CONTEXT_BYTES) continue;
    const cause = `the rules read more than ${MAX_CONTEXT_BYTES / 1_024} KB of facts; name smaller parts of this one`;
    throw new FactFault({ ...source, name }, cause);
  }
  return facts;
}
