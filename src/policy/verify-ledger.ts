import { summarizeIssues } from '../contract/issues.ts';
import { LEDGER_START, LedgerEntry, computeLedgerHash } from '../contract/ledger.ts';
import { InvalidJson, parseJsonWithUniqueNames } from '../contract/strict-json.ts';
import { validateContent } from './ledger-content.ts';

/** The part of a `Map` that verification needs, so that a large one can live on disk. */
export interface Lookup<Value> {
  get(key: string): Value | undefined;
  set(key: string, value: Value): void;
}

export type RunHead = Pick<LedgerEntry, 'sequence' | 'hash'>;

export interface VerifyOptions {
  /** A hash noted earlier. If no entry has it, the end of the ledger was removed. */
  readonly expectHead?: string | undefined;
  /** True (the default) for the whole ledger, false for the entries of one run. `either` suits a file. */
  readonly whole?: boolean | 'either' | undefined;
  /** Returns an error for an entry whose hashes are valid, for example an invalid signature. */
  readonly check?: ((entry: LedgerEntry) => string | undefined) | undefined;
  /** Remembers the last entry of each run. Default: a map in memory. */
  readonly runHeads?: Lookup<RunHead> | undefined;
}

export type Verification =
  | { readonly ok: true; readonly entries: number; readonly runs: number; readonly head: string | null }
  | { readonly ok: false; readonly entries: number; readonly broken: BrokenEntry };

/** The first entry that was changed or moved. All `entries` before it are valid. */
interface BrokenEntry {
  readonly position?: number;
  readonly entryId?: string;
  /** The number of the entry in the input, from 1; in an export, the line. */
  readonly line: number;
  /** Says "the entry", because the command and the page name the entry before the reason. */
  readonly reason: string;
}

type Head = Pick<LedgerEntry, 'run' | 'position' | 'hash'>;

/** Ends the reason for a gap in the numbers of the entries. */
export const ENTRIES_MISSING = 'earlier entries are missing';

// Skipped, but counted, so that a broken entry is reported with its real line number.
const BLANK_LINE = Symbol('blank line');

/** Verifies the hash chains of a ledger, or of one run. Reports malformed entries as broken instead of throwing. */
export async function verifyLedger(
  entries: AsyncIterable<unknown> | Iterable<unknown>,
  { expectHead, whole = true, check = () => undefined, runHeads = new Map() }: VerifyOptions = {},
): Promise<Verification> {
  let head: Head | undefined;
  let [line, valid, runs] = [0, 0, 0];
  let anchored = expectHead === undefined || expectHead === LEDGER_START;
  // One run's entries have gaps between them. The first gap becomes an error as soon as a second run appears.
  let firstGap: Verification | undefined;
  const failAt = (given: unknown, reason: string): Verification => ({
    ok: false,
    entries: valid,
    broken: { ...readEntryIdentity(given), line, reason },
  });

  for await (const given of entries) {
    line += 1;
    if (given === BLANK_LINE) continue;
    if (given instanceof InvalidJson) return failAt(given, `not JSON: ${given.message}`);
    const { data: entry, error } = LedgerEntry.safeParse(given);
    if (entry === undefined) return failAt(given, `not a ledger entry: ${summarizeIssues(error, given)}`);
    const changed = validateHash(entry);
    if (changed !== undefined) return failAt(entry, changed);

    const { run, position, sequence, hash } = entry;
    const isOtherRun = head !== undefined && head.run !== run;
    if (isOtherRun && whole === false)
      return failAt(entry, `the entry belongs to run ${run}, but the previous entry belongs to run ${head?.run}`);
    if (isOtherRun && firstGap !== undefined) return firstGap;
    const gap = whole === false ? undefined : validateLedgerLink(entry, head);
    if (gap !== undefined) {
      const mayBeOneRun = whole === 'either' && runs <= 1 && !isOtherRun && position > (head?.position ?? 0) + 1;
      if (!mayBeOneRun) return failAt(entry, gap);
      firstGap ??= failAt(entry, gap);
    }
    const reason = validateRunLink(entry, runHeads.get(run)) ?? validateContent(entry) ?? check(entry);
    if (reason !== undefined) return failAt(entry, reason);

    valid += 1;
    if (sequence === 1) runs += 1;
    head = { run, position, hash };
    runHeads.set(run, { sequence, hash });
    anchored ||= hash === expectHead;
  }
  if (!anchored) {
    const reason = `the end of the ledger is missing: no entry has the expected hash ${expectHead}`;
    return { ok: false, entries: valid, broken: { line: valid + 1, reason } };
  }
  return { ok: true, entries: valid, runs, head: head?.hash ?? null };
}

/** Yields the entries of an export in JSON Lines for {@link verifyLedger}, which also reports the invalid lines. */
export async function* parseLedgerLines(chunks: AsyncIterable<string> | Iterable<string>): AsyncIterable<unknown> {
  let rest = '';
  for await (const chunk of chunks) {
    // A CR at the end of a chunk may be the first half of a CRLF.
    const lines = (rest + chunk).split(/\r\n|\r(?!$)|\n/);
    rest = lines.pop() ?? '';
    for (const line of lines) yield parseLedgerLine(line);
  }
  if (rest !== '') yield parseLedgerLine(rest);
}

function parseLedgerLine(line: string): unknown {
  if (line.trim() === '') return BLANK_LINE;
  try {
    return parseJsonWithUniqueNames(line);
  } catch (error) {
    if (error instanceof InvalidJson) return error;
    throw error;
  }
}

function validateHash({ hash, ...content }: LedgerEntry): string | undefined {
  const computed = computeLedgerHash(content);
  if (hash === computed) return undefined;
  return `the entry was changed: its content has the hash ${computed}, but the entry says ${hash}`;
}

function validateLedgerLink({ position, previous }: LedgerEntry, before: Head | undefined): string | undefined {
  return (
    validateEntryNumber('position', position, before?.position) ??
    validatePreviousHash('previous', previous, before?.hash)
  );
}

function validateRunLink({ sequence, runPrevious }: LedgerEntry, before: RunHead | undefined): string | undefined {
  return (
    validateEntryNumber('sequence', sequence, before?.sequence) ??
    validatePreviousHash('runPrevious', runPrevious, before?.hash)
  );
}

function validateEntryNumber(field: 'position' | 'sequence', actual: number, before = 0): string | undefined {
  if (actual === before + 1) return undefined;
  const why = actual > before + 1 ? ENTRIES_MISSING : 'the entry was moved, repeated or inserted';
  return `the field ${field} is ${actual}, expected ${before + 1}: ${why}`;
}

function validatePreviousHash(
  field: 'previous' | 'runPrevious',
  link: string,
  hash = LEDGER_START,
): string | undefined {
  return link === hash ? undefined : `the field ${field} is ${link}, but the previous entry has the hash ${hash}`;
}

function readEntryIdentity(entry: unknown): { position?: number; entryId?: string } {
  if (typeof entry !== 'object' || entry === null) return {};
  const { position, entryId } = entry as { position?: unknown; entryId?: unknown };
  return {
    ...(typeof position === 'number' ? { position } : {}),
    ...(typeof entryId === 'string' ? { entryId } : {}),
  };
}
