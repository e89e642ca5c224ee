import type { Command } from 'commander';
import { toExportedEntry } from '../policy/ledger-content.ts';
import type { Reader } from '../client/reader.ts';
import { toEscapedJson } from '../values/plain-text.ts';
import { withReader } from './access/reader.ts';
import { createUnknownRunError, streamRunEntries } from './operations/ledger-entries.ts';
import { printFoundEntries, type LedgerSearchOptions } from './operations/ledger-search.ts';
import { printVerification } from './operations/verify.ts';
import { parseLimitOption, printParts } from './output.ts';

export function addLedgerCommands(program: Command): void {
  const ledger = program.command('ledger').description('verify, search or export the ledger (the audit log)');
  ledger
    .command('verify')
    .description('verify the ledger, its signatures, and the report of requests')
    .argument('[file]', 'file from "mandate ledger export", or - for standard input (default: the database)')
    .option(
      '--head <hash>',
      'a head hash that you saved earlier; without it, a ledger that was cut off or rewritten passes (default: not checked)',
    )
    .option('--run <run>', 'verify only the entries of this run, without the report (default: all runs)')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate ledger verify\n  mandate ledger export | mandate ledger verify -\n\nExit codes: 0 intact, 1 broken',
    )
    .action(printVerification);
  ledger
    .command('search')
    .description('list the ledger entries that have all of some words, newest first')
    .argument('<words...>', 'for example an order, a tool, a person or a reason')
    .option('--technical', 'also search the internal steps of runs')
    .option('--limit <count>', 'list at most this many entries', parseLimitOption, 50)
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExample:\n  mandate ledger search A-1042')
    .action((words: string[], options: LedgerSearchOptions) => printFoundEntries(words.join(' '), options));
  ledger
    .command('export')
    .description('print the ledger entries as JSON Lines')
    .option('--run <run>', 'print only the entries of this run (default: all runs)')
    .option('--json', 'print JSON Lines (the default format)')
    .addHelpText('after', '\nExample:\n  mandate ledger export > ledger.jsonl')
    .action(({ run }: { run?: string }) => printLedgerEntries(run));
}

async function printLedgerEntries(run: string | undefined): Promise<void> {
  await withReader((reader) => printParts(formatEntries(reader, run)), { prefersStore: true });
}

async function* formatEntries(reader: Reader, run: string | undefined): AsyncGenerator<string, void> {
  let isEmpty = true;
  for await (const entry of streamRunEntries(reader, run)) {
    isEmpty = false;
    yield `${toEscapedJson(toExportedEntry(entry))}\n`;
  }
  if (run !== undefined && isEmpty) throw createUnknownRunError(run);
}
