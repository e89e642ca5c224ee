import { MAX_CONTEXT_BYTES } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { JsonObject, type Json } from '../../contract/json.ts';
import { FactFault, leaveToPerson, type FactProblem } from '../../judge/facts/fault.ts';
import { gatherFacts, type Fetch } from '../../judge/facts/gather.ts';
import type { FactPlan } from '../../judge/facts/plan.ts';
import { identifySubject } from './subjects.ts';

// The limit for one call.
const MAX_FETCHES = 20;

const TOO_MANY: FactProblem = {
  cause: `the call needs more than ${MAX_FETCHES} fetches`,
  advice:
    'If the call lists several items, split it into smaller calls. Otherwise tell the user that a person must first change the rules to fetch less.',
};

const INVALID_JSON: FactProblem = {
  cause: "the server's response is nested too deeply, or contains invalid text",
  advice: leaveToPerson('correct the data on the server, or change the rules to use other fields'),
};

/** Thrown if another changing call holds the subject of a fetch. */
export class SubjectHeld extends Error {
  readonly subject: string;

  constructor(subject: string) {
    super('another call holds the subject');
    this.subject = subject;
  }
}

export interface Fetcher {
  readonly server: string;
  readonly fetchOne: Fetch;
  /** Set for a changing call. Returns false if another one holds the subject. */
  readonly takeSubject?: ((subject: string) => boolean) | undefined;
}

/** Returns the facts of each plan. Throws {@link FactFault} or {@link SubjectHeld}, and releases no subjects. */
export async function fetchPlannedFacts(
  plans: readonly (FactPlan | undefined)[],
  input: JsonObject,
  { server, fetchOne, takeSubject }: Fetcher,
): Promise<(JsonObject | undefined)[]> {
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
    const subject = identifySubject(`${server}/${source.tool}`, given);
    if (takeSubject?.(subject) === false) throw new SubjectHeld(subject);
    const value = fetchOne(source, given);
    started.set(key, value);
    return value;
  };
  try {
    return await Promise.all(plans.map(async (plan) => plan && checkKept(await gatherFacts(plan, input, fetch), plan)));
  } finally {
    hasEnded = true;
  }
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
