import { summarizeIssues } from '../contract/issues.ts';
import { LEDGER_START, LedgerEntry, computeLedgerHash } from '../contract/ledger.ts';
import { InvalidJson, parseJsonWithUniqueNames } from '../contract/strict-json.ts';
import { validateContent } from './ledger-content.ts';

export interface VerifyOptions {
  /** A hash noted earlier. If no entry has it, the end of the ledger was removed. */
  readonly expectHead?: string | undefined;
  /** True (the default) for the whole ledger, false for the entries of one run. */
  readonly whole?: boolean | undefined;
  /** Returns an error for an entry whose hashes are valid, for example an invalid signature. */
  readonly check?: ((entry: LedgerEntry) => string | undefined) | undefined;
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

/**
 * Verifies the hash chains of a ledger, or of one run. Memory grows with the number of runs, not of entries. Reports
 * malformed entries as broken instead of throwing.
 */
export async function verifyLedger(
  entries: AsyncIterable<unknown> | Iterable<unknown>,
  { expectHead, whole = true, check = () => undefined }: VerifyOptions = {},
): Promise<Verification> {
  const heads = new Map<string, Pick<LedgerEntry, 'sequence' | 'hash'>>();
  let head: Pick<LedgerEntry, 'run' | 'position' | 'hash'> | undefined;
  let valid = 0;
  let anchored = expectHead === undefined || expectHead === LEDGER_START;
  for await (const given of entries) {
    const { data: entry, error } = LedgerEntry.safeParse(given);
    const reason =
      given instanceof InvalidJson
        ? `not JSON: ${given.message}`
        : entry === undefined
          ? `not a ledger entry: ${summarizeIssues(error, given)}`
          : (findReasonEntryIsInvalid(entry, heads.get(entry.run), head, whole) ??
            validateContent(entry) ??
            check(entry));
    if (entry === undefined || reason !== undefined)
      return {
        ok: false,
        entries: valid,
        broken: { ...readEntryIdentity(given), line: valid + 1, reason: reason ?? '' },
      };
    valid += 1;
    const { run, position, sequence, hash } = entry;
    head = { run, position, hash };
    heads.set(run, { sequence, hash });
    anchored ||= hash === expectHead;
  }
  if (!anchored) {
    const reason = `the end of the ledger is missing: no entry has the expected hash ${expectHead}`;
    return { ok: false, entries: valid, broken: { line: valid + 1, reason } };
  }
  return { ok: true, entries: valid, runs: heads.size, head: head?.hash ?? null };
}

/** Yields the entries of an export in JSON Lines, and an {@link InvalidJson} for each invalid line. */
export async function* parseLedgerLines(chunks: AsyncIterable<string> | Iterable<string>): AsyncIterable<unknown> {
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield parseLedgerLine(line);
  }
  if (rest !== '') yield parseLedgerLine(rest);
}

function parseLedgerLine(line: string): unknown {
  try {
    return parseJsonWithUniqueNames(line);
  } catch (error) {
    if (error instanceof InvalidJson) return error;
    throw error;
  }
}

/** Returns why an entry does not follow the one before it in the ledger and in its run. */
function findReasonEntryIsInvalid(
  { hash, ...content }: LedgerEntry,
  ofRun: Pick<LedgerEntry, 'sequence' | 'hash'> | undefined,
  before: Pick<LedgerEntry, 'run' | 'position' | 'hash'> | undefined,
  whole: boolean,
): string | undefined {
  const computed = computeLedgerHash(content);
  if (hash !== computed)
    return `the entry was changed: its content has the hash ${computed}, but the entry says ${hash}`;
  const { run, position, previous, sequence, runPrevious } = content;
  if (!whole && before !== undefined && before.run !== run)
    return `the entry belongs to run ${run}, but the previous entry belongs to run ${before.run}`;
  return (
    (whole ? validateEntryNumber('position', position, before?.position) : undefined) ??
    (whole ? validatePreviousHash('previous', previous, before?.hash) : undefined) ??
    validateEntryNumber('sequence', sequence, ofRun?.sequence) ??
    validatePreviousHash('runPrevious', runPrevious, ofRun?.hash)
  );
}

function validateEntryNumber(field: 'position' | 'sequence', actual: number, before = 0): string | undefined {
  if (actual === before + 1) return undefined;
  const why = actual > before + 1 ? 'earlier entries are missing' : 'the entry was moved, repeated or inserted';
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
