import type { Reader } from '../../client/reader.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { CommandError } from '../errors.ts';
import { resolveId } from '../ids.ts';

/** The ledger also has sections that are not runs, so `run` is a prefix only if no entry has exactly this name. */
export async function* streamRunEntries(reader: Reader, run: string | undefined): AsyncIterable<LedgerEntry> {
  let isEmpty = true;
  for await (const entry of reader.ledger({ run })) {
    isEmpty = false;
    yield entry;
  }
  const whole = isEmpty && run !== undefined ? await resolveId(run, 'run') : run;
  if (whole !== run) yield* reader.ledger({ run: whole });
}

export function createUnknownRunError(run: string): CommandError {
  return new CommandError(
    'UnknownRun',
    `Run ${quoteInvalidValue(run)} is not in the ledger. List runs with: mandate runs`,
    {
      field: 'run',
      given: run,
    },
  );
}
