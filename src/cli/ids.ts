import { MandateError } from '../client/error.ts';
import { readConfig, type Config } from '../config/config.ts';
import { MAX_FOUND_IDS, type FoundId, type IdKind } from '../contract/found-id.ts';
import { NoServer } from '../dev/environment.ts';
import { formatShortSessionId } from '../policy/approval/agent-call-request.ts';
import { quoteInvalidValue } from '../values/plain-text.ts';
import { withReader } from './access/reader.ts';
import { connectToRunningServer, type ConnectedClient } from './access/connect.ts';
import { hasAccessToWorkersStore } from './access/store.ts';
import { CommandError } from './errors.ts';
import type { Cell } from './output.ts';
import { formatLocalTime } from './times.ts';

/** Whether a command only reads, or decides or changes something. */
type Use = 'read' | 'change';

// Shorter text, such as a typing error, would too often match something.
const MIN_CHANGE_PREFIX = 4;
const SHORT_ID = 8;

// The random ids of runs, requests and actions. No other id is a prefix of one by chance.
const GENERATED = /^(?:[\da-f]{16}|(?=.*[A-Z])[\w-]{24}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/;

const NAMES: Readonly<Record<IdKind, string>> = {
  run: 'run',
  request: 'request',
  session: 'session',
  standingApproval: 'standing approval',
};

/**
 * Returns the whole id for a unique prefix. Returns other text unchanged, so that the command reports an unknown id in
 * its own way. Throws `AmbiguousId`.
 */
export async function resolveId(
  given: string,
  kinds: IdKind | readonly IdKind[],
  use: Use = 'read',
  config = readConfig(process.env),
): Promise<string> {
  // Without the database, a search needs a worker or the API, and an order with a whole id must not wait for them.
  // A decision skips the search in any case, because opening the database would take a tenth of its time.
  const isDecision = kinds === 'request' && use === 'change';
  if (GENERATED.test(given) && (isDecision || !hasAccessToWorkersStore(config))) return given;
  return (await findId(given, [kinds].flat(), use, config))?.id ?? given;
}

/** Returns the start of a random id, which commands accept, and any other id whole. */
export function shortenId(id: string): string {
  return GENERATED.test(id) ? id.slice(0, SHORT_ID) : id;
}

/** Returns an id for a table, whose short form commands accept too. */
export function toIdCell(id: string): Cell {
  return { text: id, short: shortenId(id) };
}

/** Returns the whole id if the text has a form of a session. Names of agents are never prefixes. */
export async function resolveAgentOrSession(given: string, config = readConfig(process.env)): Promise<string> {
  return /[/ ]|^[\da-f]{8}/.test(given) ? resolveId(given, 'session', 'change', config) : given;
}

/** Returns what an id or a unique prefix names. Of kinds that have the same id, the first wins. Throws `AmbiguousId`. */
export async function findId(
  given: string,
  kinds: readonly IdKind[],
  use: Use,
  config = readConfig(process.env),
): Promise<FoundId | undefined> {
  const query = { prefix: given, kind: kinds.length === 1 ? kinds[0] : undefined };
  const all = await withReader((reader) => reader.findIds(query), { prefersStore: true, config }).catch(
    (error: unknown) => {
      if (use === 'read' && isUnanswered(error)) throw error;
      // Orders are stored without a worker, and a text that can't be searched for is reported as unknown.
      return [];
    },
  );
  const found = kinds.flatMap((kind) => all.filter((each) => each.kind === kind));
  const [first] = found;
  if (first === undefined || first.id === given) return first;
  if (!found.some((each) => mayShorten(given, each, use))) return undefined;
  const hasNamed = found.some(({ kind, id }) => kind !== 'session' && !GENERATED.test(id));
  if (hasNamed && (await hasWorkflow(given, kinds, config))) return undefined;
  const unique = found.filter(({ id }, index) => found.findIndex((each) => each.id === id) === index);
  const rows = unique.map(({ kind, id, about, time }) => ({ id, cells: [NAMES[kind], about, formatLocalTime(time)] }));
  pickId(given, rows, use);
  return first;
}

/** A program that cancels `deploy` does not mean `deploy-eu`, and one that looks for `build-1` not `build-12`. */
function mayShorten(given: string, { kind, id }: FoundId, use: Use): boolean {
  const typed = omitAgent(given);
  // Lists shorten the random ids of sessions.
  const isRandom = kind === 'session' ? formatShortSessionId(id).length < id.length : GENERATED.test(id);
  if (isRandom || id.endsWith(`/${typed}`)) return true;
  const isOtherNumber = /\d$/.test(typed) && /^\d+(?![\da-z])/i.test(omitAgent(id).slice(typed.length));
  return use === 'read' && !isOtherNumber;
}

function omitAgent(id: string): string {
  return id.replace(/^[^/ ]*[/ ]/, '');
}

function isUnanswered(error: unknown): boolean {
  return error instanceof MandateError ? ['NoWorker', 'Unavailable'].includes(error.type) : error instanceof NoServer;
}

interface Candidate {
  readonly id: string;
  /** Describes it in the list of an error. */
  readonly cells: readonly string[];
}

/** Returns the only id that starts with `given`, or undefined without one. Throws `AmbiguousId`. */
export function pickId(given: string, candidates: readonly Candidate[], use: Use): string | undefined {
  const problem = describeDoubt(given, candidates, use);
  if (problem === undefined) return candidates[0]?.id;
  const rows = candidates.slice(0, MAX_FOUND_IDS).map(({ id, cells }) => [id, ...cells]);
  throw new CommandError('AmbiguousId', problem, {
    rows,
    given,
    allowed: candidates.map(({ id }) => id),
    hint: 'Type more of the ID.',
  });
}

function describeDoubt(given: string, candidates: readonly Candidate[], use: Use): string | undefined {
  const [text, { length }] = [quoteInvalidValue(given), candidates];
  if (length > 1) return `${length < MAX_FOUND_IDS ? length : 'Many'} IDs start with ${text}:`;
  const id = candidates[0]?.id;
  if (id === undefined || use === 'read') return undefined;
  const typed = omitAgent(given);
  if (typed.length >= MIN_CHANGE_PREFIX || id.endsWith(`/${typed}`)) return undefined;
  return `${text} is too short. This command needs at least ${MIN_CHANGE_PREFIX} characters of the ID:`;
}

/** Returns whether exactly this id belongs to a new or refused run or request, which the database does not have. */
async function hasWorkflow(id: string, kinds: readonly IdKind[], config: Config): Promise<boolean> {
  const wanted = kinds.filter((kind) => kind === 'run' || kind === 'request');
  if (wanted.length === 0) return false;
  // Pauses must work while Temporal is down.
  const session = await connectToRunningServer(config).catch(() => undefined);
  if (session === undefined) return false;
  try {
    const answers = wanted.map((kind) => lookUp(kind, id, session).then((found) => found !== null, isOfKnownId));
    return (await Promise.all(answers)).includes(true);
  } finally {
    await session.close();
  }
}

/** Returns null or throws if the id is unknown. */
async function lookUp(
  kind: 'run' | 'request',
  id: string,
  { mandate, environment }: ConnectedClient,
): Promise<unknown> {
  if (environment.source === 'api') return kind === 'run' ? mandate.show(id) : mandate.request(id);
  // Asks Temporal itself, which answers without a worker.
  if (kind === 'run')
    return (await (await import('../client/run/find-workflow.ts')).findRunWorkflow(environment.client, id)) ?? null;
  return (await import('../client/approval/look-up-request.ts')).findRequestWorkflow(environment.client, id);
}

function isOfKnownId(error: unknown): boolean {
  return error instanceof MandateError && !['UnknownRun', 'UnknownRequest', 'Unavailable'].includes(error.type);
}
