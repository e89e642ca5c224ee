// An approver sends a refund of 90 back, and the model asks for 9 and then for 19. A call doesn't say which draft it
// corrects, but a correction keeps most of what identifies its draft: the order, the recipient, the date.

/** A call of one tool in one session. */
export interface CallVersion {
  /** Without remarks. */
  readonly input: object;
  readonly madeAtMs: number;
  /** When it was made, on the same clock as `sentBackAt`. */
  readonly order: number;
  /** Set if it's a draft that an approver has sent back. */
  readonly sentBackAt?: number | undefined;
}

interface Described<Version> {
  readonly version: Version;
  readonly words: ReadonlySet<string>;
  readonly shortValues: ReadonlySet<string>;
}

export const MIN_OVERLAP = 0.3;
const MAX_WORDS = 1_000;
// Calls that come this long after the first correction are new work.
const CORRECTS_FOR_MS = 86_400_000;

/** Returns those of `others` that correct the same draft as `own`. `others` includes the drafts. */
export function selectRivals<Version extends CallVersion>(own: Version, others: readonly Version[]): Version[] {
  const calls = [...others, own].toSorted((a, b) => a.order - b.order).map(describe);
  const origins = mapOrigins(calls);
  const ownOrigins = origins.get(own) ?? [];
  const rivals = others.filter(
    (other) => other.sentBackAt === undefined && origins.get(other)?.some((each) => ownOrigins.includes(each)),
  );
  // If two drafts fit equally well, each may have one correction.
  if (rivals.length < ownOrigins.length) return [];
  return rivals.some(({ madeAtMs }) => own.madeAtMs - madeAtMs > CORRECTS_FOR_MS) ? [] : rivals;
}

/** Returns the first drafts that each call goes back to, because a correction can be sent back too. */
function mapOrigins<Version extends CallVersion>(calls: readonly Described<Version>[]): Map<Version, Version[]> {
  const drafts = calls.filter(({ version }) => version.sentBackAt !== undefined);
  const corrections = new Map(drafts.map((draft) => [draft, listCorrections(draft, calls)]));
  const origins = new Map<Version, Version[]>();
  for (const call of calls) {
    const corrected = drafts.filter((draft) => corrections.get(draft)?.includes(call));
    const first = selectClosest(call, corrected).flatMap(({ version }) => origins.get(version) ?? [version]);
    if (first.length > 0) origins.set(call.version, [...new Set(first)]);
  }
  return origins;
}

function listCorrections<Call extends Described<CallVersion>>(draft: Call, calls: readonly Call[]): Call[] {
  const { sentBackAt = Infinity } = draft.version;
  const later = calls.filter(({ version }) => version.order >= sentBackAt);
  const mostKept = Math.max(...later.map((call) => countKept(call, draft)));
  return later.filter((call) => {
    const kept = countKept(call, draft);
    if (kept > draft.shortValues.size / 2) return true;
    if (kept < mostKept) return false;
    // If the draft has only one such value, that may be what had to change.
    return kept > 0 || (draft.shortValues.size <= 1 && measureOverlap(call.words, draft.words) >= MIN_OVERLAP);
  });
}

function selectClosest<Call extends Described<CallVersion>>(call: Call, drafts: readonly Call[]): Call[] {
  // An overlap is at most 1, so it only breaks ties.
  const scores = drafts.map((draft) => countKept(call, draft) + measureOverlap(call.words, draft.words));
  const best = Math.max(...scores);
  return drafts.filter((_, index) => scores[index] === best);
}

function countKept(call: Described<CallVersion>, draft: Described<CallVersion>): number {
  return countShared(call.shortValues, draft.shortValues);
}

function describe<Version extends CallVersion>(version: Version): Described<Version> {
  const { input } = version;
  return { version, words: listWords(input), shortValues: new Set(listShortValues(input, '')) };
}

/** Returns the numbers and the texts of one word, each with its path. */
function listShortValues(value: unknown, path: string): string[] {
  if (typeof value === 'object' && value !== null)
    return Object.entries(value).flatMap(([name, inner]) => listShortValues(inner, `${path}.${name}`));
  const isShort = typeof value === 'number' || (typeof value === 'string' && /^\S+$/.test(value));
  return isShort ? [`${path}=${value}`] : [];
}

export function listWords(input: object): ReadonlySet<string> {
  return new Set(JSON.stringify(input).split(/[\s",:{}[\]]+/, MAX_WORDS));
}

/** Returns the share of words that two calls have in common. */
export function measureOverlap(one: ReadonlySet<string>, other: ReadonlySet<string>): number {
  const shared = countShared(one, other);
  return shared / (one.size + other.size - shared);
}

function countShared(one: ReadonlySet<string>, other: ReadonlySet<string>): number {
  return [...one].filter((each) => other.has(each)).length;
}
