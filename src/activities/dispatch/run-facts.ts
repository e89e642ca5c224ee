// Fetches the rules' `facts` for a run's action or read, with the relay's limits, pauses and locks. No reason in here
// may quote a server or an expression, because agents read it and the ledger keeps it.
import type { Json, JsonObject } from '../../contract/json.ts';
import { FactFault } from '../../judge/facts/fault.ts';
import { explainUnreadableFact, findUnreadableFact, type FactPlan } from '../../judge/facts/plan.ts';
import type { NamedSource } from '../../judge/facts/source.ts';
import type { FailedFetch, ToolServers } from '../../kinds/tool-servers.ts';
import { abortAfter } from '../../lib/abort-after.ts';
import { RateLimitWait } from '../../lib/rate-limit-wait.ts';
import { fetchPlannedFacts, SubjectHeld } from '../../rules/fetch/planned-facts.ts';
import type { Store } from '../../store/open.ts';
import type { Stop } from '../../store/run/stops.ts';

const WAIT_FOR_TURN_MS = 4_000;

const NOT_ITS_TURN: FailedFetch = {
  cause: 'error',
  reason: 'another action that needs the same fact is still running, and may change it',
};

export interface RunFactsDeps {
  readonly store: Store;
  /** Missing if the configuration has no MCP servers. */
  readonly servers: ToolServers | undefined;
}

interface JudgedCall {
  /** SERVER/TOOL. */
  readonly tool: string;
  readonly input: JsonObject;
  readonly run: string;
  readonly agent: string;
  /** Set for an action that is about to start. It keeps the subjects of its facts until they're released. */
  readonly subjectHolder?: string | undefined;
  /** The time for all of its fetches. */
  readonly limitMs: number;
}

export interface HeldFetch {
  readonly stop: Stop;
  /** The fetched tool, as SERVER/TOOL. */
  readonly tool: string;
}

export type RunFacts = { readonly facts: JsonObject } | FailedFetch | HeldFetch;

class NotFetched extends Error {
  readonly outcome: FailedFetch | HeldFetch;

  constructor(outcome: FailedFetch | HeldFetch) {
    super('a fact could not be fetched');
    this.outcome = outcome;
  }
}

export async function fetchRunFacts(plan: FactPlan, call: JudgedCall, deps: RunFactsDeps): Promise<RunFacts> {
  const { servers, store } = deps;
  if (servers === undefined) return { cause: 'down', reason: 'this executor has no MCP servers' };
  const [server = ''] = call.tool.split('/');
  const unreadable = findUnreadableFact(plan, servers.listReads(server));
  if (unreadable !== undefined) return { cause: 'down', reason: explainUnreadableFact(unreadable, server) };

  const { subjects } = servers;
  const { subjectHolder: holder } = call;
  const takeSubject = holder === undefined ? undefined : (subject: string) => subjects.take(subject, holder);
  for (const lastTurnMs = Date.now() + WAIT_FOR_TURN_MS; ;) {
    const endMs = Date.now() + call.limitMs;
    try {
      const [facts = {}] = await fetchPlannedFacts([plan], call.input, {
        server,
        takeSubject,
        fetchOne: (source, input) => fetchOne({ server, source, input, endMs }, call, servers, store),
      });
      return { facts };
    } catch (error) {
      if (holder !== undefined) subjects.release(holder);
      if (error instanceof NotFetched) return error.outcome;
      if (error instanceof FactFault) return toFailedFetch(error);
      if (!(error instanceof SubjectHeld)) throw error;
      const leftMs = lastTurnMs - Date.now();
      if (leftMs <= 0 || !(await subjects.waitFor(error.subject, leftMs, abortAfter(leftMs)))) return NOT_ITS_TURN;
    }
  }
}

interface OneFetch {
  readonly server: string;
  readonly source: NamedSource;
  readonly input: JsonObject;
  readonly endMs: number;
}

async function fetchOne(
  { source, ...fetch }: OneFetch,
  { run, agent }: JudgedCall,
  servers: ToolServers,
  store: Store,
): Promise<Json> {
  const tool = `${fetch.server}/${source.tool}`;
  for (const breaks = new RateLimitWait(fetch.endMs); ;) {
    const stop = await store.claims.findStopOfEffects({ run, agent, kind: tool });
    // An overdue request only holds effects.
    if (stop !== undefined && stop.kind !== 'overdue') throw new NotFetched({ stop, tool });
    const fetched = await servers.fetchFact({ ...fetch, tool: source.tool, owner: JSON.stringify([run, agent]) });
    if ('value' in fetched) return fetched.value;
    if (await breaks.wait(fetched)) continue;
    throw new NotFetched({ ...fetched, reason: citeFact(source, fetched.reason) });
  }
}

function toFailedFetch({ source, problem }: FactFault): FailedFetch {
  const cause = problem.isPrivate ? 'its "with" or "each" can\'t be evaluated for these arguments' : problem.cause;
  return { cause: 'error', reason: citeFact(source, cause) };
}

function citeFact({ name, line }: NamedSource, cause: string): string {
  return `for the fact "${name}" (line ${line} of the rules), ${cause}`;
}
