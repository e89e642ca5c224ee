import { createReadStream } from 'node:fs';
import type { Command } from 'commander';
import { LedgerProofs } from '../activities/approval/ledger-proofs.ts';
import type { Reader } from '../client/reader.ts';
import { describeReadError, RefusedFile, toStreamablePath } from '../files/read-file.ts';
import type { LedgerEntry } from '../contract/ledger.ts';
import { toExportedEntry } from '../policy/ledger-content.ts';
import { escapeControls, quoteInvalidValue, toEscapedJson } from '../values/plain-text.ts';
import { parseLedgerLines, verifyLedger, type Verification } from '../policy/verify-ledger.ts';
import { withReader } from './access/reader.ts';
import { CommandError, EXIT, invalidInput, usageError } from './errors.ts';
import { printAnswer, printParts, colors } from './output.ts';
import { resolveId } from './ids.ts';

interface VerifyOptions {
  readonly head?: string;
  readonly run?: string;
  readonly json?: boolean;
}

export function addLedgerCommands(program: Command): void {
  const ledger = program.command('ledger').description('verify or export the ledger (the audit log)');
  ledger
    .command('verify')
    .description('verify the hash chains and report the first broken entry')
    .argument('[file]', 'file from "mandate ledger export", or - for standard input (default: the database)')
    .option(
      '--head <hash>',
      'check that the ledger still contains this head hash from an earlier verification or report (default: not checked)',
    )
    .option(
      '--run <run>',
      'verify only the entries of this run; a file must be exported with the same --run (default: all runs)',
    )
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate ledger verify\n  mandate ledger export | mandate ledger verify -\n\nExit codes: 0 intact, 1 broken',
    )
    .action(printVerification);
  ledger
    .command('export')
    .description('print the ledger entries as JSON Lines')
    .option('--run <run>', 'print only the entries of this run (default: all runs)')
    .option('--json', 'print JSON Lines (the default format)')
    .addHelpText('after', '\nExample:\n  mandate ledger export > ledger.jsonl')
    .action(({ run }: { run?: string }) => printLedgerEntries(run));
}

async function printVerification(file: string | undefined, { head, run, json = false }: VerifyOptions): Promise<void> {
  if (head !== undefined && !/^sha256:[0-9a-f]{64}$/.test(head)) {
    throw usageError(`--head ${quoteInvalidValue(head)} is invalid: use sha256: and 64 lower-case hex digits.`, {
      field: 'head',
      given: head,
    });
  }
  const proofs = new LedgerProofs();
  const checkProof = (entry: LedgerEntry): string | undefined => proofs.checkEntry(entry);
  const options = { expectHead: head, whole: run === undefined, check: checkProof };
  const found =
    file === undefined
      ? await withReader((reader) => verifyLedger(readEntries(reader, run), options), { prefersStore: true })
      : await verifyLedger(parseLedgerLines(readTextChunks(file)), options);
  if (run !== undefined && found.ok && found.entries === 0) throw createUnknownRunError(run);
  printAnswer(json, found, () => verificationText(found, proofs.verified));
  process.exitCode = found.ok ? EXIT.ok : EXIT.failed;
}

async function printLedgerEntries(run: string | undefined): Promise<void> {
  await withReader((reader) => printParts(formatEntries(reader, run)), { prefersStore: true });
}

async function* formatEntries(reader: Reader, run: string | undefined): AsyncGenerator<string, void> {
  let isEmpty = true;
  for await (const entry of readEntries(reader, run)) {
    isEmpty = false;
    yield `${toEscapedJson(toExportedEntry(entry))}\n`;
  }
  if (run !== undefined && isEmpty) throw createUnknownRunError(run);
}

/** The ledger also has sections that are not runs, so `run` is a prefix only if no entry has exactly this name. */
async function* readEntries(reader: Reader, run: string | undefined): AsyncIterable<LedgerEntry> {
  let isEmpty = true;
  for await (const entry of reader.ledger({ run })) {
    isEmpty = false;
    yield entry;
  }
  const whole = isEmpty && run !== undefined ? await resolveId(run, 'run') : run;
  if (whole !== run) yield* reader.ledger({ run: whole });
}

const MAX_LINE_LENGTH = 16_000_000;

async function* readTextChunks(file: string): AsyncIterable<string> {
  try {
    const stream = file === '-' ? process.stdin : createReadStream(toStreamablePath(file));
    let lineLength = 0;
    for await (const chunk of stream.setEncoding('utf8') as AsyncIterable<string>) {
      lineLength = chunk.includes('\n') ? 0 : lineLength + chunk.length;
      if (lineLength > MAX_LINE_LENGTH) throw new RefusedFile('has a line that is longer than any entry');
      yield chunk;
    }
  } catch (cause) {
    throw invalidInput(
      `The ledger export ${file} ${describeReadError(cause)}. Create an export with: mandate ledger export > FILE`,
      {
        cause,
        field: 'file',
        given: file,
      },
    );
  }
}

function verificationText(verification: Verification, proofs: number): string {
  if (verification.ok) {
    const head = verification.head === null ? '' : `, head ${verification.head}`;
    const runs = verification.runs === 1 ? 'one run' : `${verification.runs} runs`;
    const signed = proofs === 0 ? '' : `, ${proofs} signed decisions`;
    return `${colors.green('intact')}: ${verification.entries} entries of ${runs}${signed}${head}`;
  }
  const { position, entryId, line, reason } = verification.broken;
  const which =
    entryId === undefined
      ? `entry ${line}`
      : `entry ${escapeControls(entryId)}${position === undefined ? '' : ` at position ${position}`}`;
  return `${colors.red('broken')}: ${which}: ${escapeControls(reason)}. The ${verification.entries} entries before the broken entry are intact. Compare the ledger with an earlier export or a backup.`;
}

function createUnknownRunError(run: string): CommandError {
  return new CommandError(
    'UnknownRun',
    `Run ${quoteInvalidValue(run)} is not in the ledger. List runs with: mandate runs`,
    {
      field: 'run',
      given: run,
    },
  );
}
