import path from 'node:path';
import type { Command } from 'commander';
import { isTemporalConfigured, readConfig, type Config } from '../../config/config.ts';
import { getDefaultFileSettings } from '../../config/file.ts';
import { readServerFile } from '../../config/server-file.ts';
import { expandHome } from '../../files/home.ts';
import { CLOSE_GAP } from '../../policy/dispatch/gap.ts';
import { nameSome } from '../../values/plain-text.ts';
import { requireDirectDatabaseAccess } from '../access/api.ts';
import { currentUser } from '../access/current-user.ts';
import { createStoreForHooks, findMissingStorePath } from '../access/store.ts';
import { referToTeam } from '../access/team-laptop.ts';
import { CommandError, EXIT, usageError } from '../errors.ts';
import { printAnswer, printToStderr, formatFields } from '../output.ts';
import { formatBytes } from './bytes.ts';
import type { Manifest } from './manifest.ts';
import type { Restored } from './restore-backup.ts';

const EXIT_CODES = 'Exit codes: 0 done, 1 failed, or done with a broken ledger';
const MAX_LISTED = 10;

export function addBackupCommand(program: Command): void {
  program
    .command('backup')
    .description('create a backup of the database and the data folder')
    .argument('<folder>', 'new or empty folder for the backup')
    .option('--json', 'print the manifest as one JSON document')
    .addHelpText(
      'after',
      `\nExample:\n  mandate backup /backups/$(date +%F)\n\nMandate can keep running during the backup.\nThe backup contains keys, so keep it private.\n\n${EXIT_CODES}`,
    )
    .action(async (given: string, { json = false }: { json?: boolean }) => {
      const [config, folder] = [readLocalConfig(), resolveFolder(given)];
      // The calls that hooks have saved are copied with the data folder.
      await createStoreForHooks(config);
      const missing = findMissingStorePath(config);
      if (missing !== undefined) {
        referToTeam(config);
        throw new CommandError('NothingHere', `No database found at ${missing}.`, {
          hint: 'Set MANDATE_DATA or DATABASE_URL.',
        });
      }
      const manifest = await (await import('./create-backup.ts')).createBackup(config, folder);
      const { database, temporal, ledger, files } = manifest;
      printAnswer(json, manifest, () =>
        formatFields([
          ['backup', folder],
          ['database', database],
          ['temporal', temporal ? 'included' : 'not included; back up its database separately'],
          ['files', `${files.count} (${formatBytes(files.bytes)})`],
          ['ledger', describeLedger(ledger)],
        ]),
      );
      process.exitCode = ledger.intact ? EXIT.ok : EXIT.failed;
    });
}

export function addRestoreCommand(program: Command): void {
  program
    .command('restore')
    .description('restore a backup into an empty installation')
    .argument('<folder>', 'folder from: mandate backup')
    .option('--json', 'print one JSON document: {createdAt, temporal, ledger, held, gap, kept}')
    .addHelpText(
      'after',
      `\nExample:\n  mandate restore /backups/latest\n\nAfter a restore, everything is stopped until you run "mandate start-again".\nActions that were open in the backup run only after an operator has confirmed that they did not happen.\n\n${EXIT_CODES}`,
    )
    .action(async (given: string, { json = false }: { json?: boolean }) => {
      const { restoreBackup } = await import('./restore-backup.ts');
      const config = readLocalConfig();
      const restored = await restoreBackup(config, resolveFolder(given), currentUser(undefined));
      const { createdAt, ledger, held, gap, kept } = restored;
      printAnswer(json, restored, () =>
        formatFields([
          ['restored', `the backup of ${createdAt}`],
          ['ledger', describeLedger(ledger)],
          ['open runs', String(held.runs)],
          ['open actions', String(held.actions)],
          [
            'gap',
            gap === undefined
              ? "none, because Temporal's data has survived"
              : `${gap.from} to ${gap.until}, unless Temporal has a record of that period`,
          ],
          ['access and rules', `as of ${createdAt}; later changes are only recovered if Temporal has a copy`],
          ['existing files kept', describeKeptFiles(kept)],
        ]),
      );
      if (!json) for (const line of listNextSteps(restored, config)) printToStderr(line);
      process.exitCode = ledger.intact ? EXIT.ok : EXIT.failed;
    });
}

function readLocalConfig(): Config {
  // A typo in the configuration file must not stop the nightly backup, which needs none of it.
  const config = readConfig(process.env, getDefaultFileSettings());
  requireDirectDatabaseAccess(config);
  return config;
}

function resolveFolder(given: string): string {
  if (given === '') throw usageError('The folder name is empty.', { field: 'folder' });
  return path.resolve(expandHome(given));
}

function describeLedger({ intact, entries, head }: Manifest['ledger']): string {
  if (!intact) return `BROKEN after ${entries} entries; find the cause with: mandate ledger verify`;
  return `intact, ${entries} entries${head === undefined ? '' : `, head ${head}`}`;
}

function describeKeptFiles(names: readonly string[]): string {
  return names.length === 0 ? 'none' : nameSome(names, MAX_LISTED);
}

function listNextSteps({ temporal, gap }: Restored, { dataFolder }: Config): string[] {
  const isLocal = !isTemporalConfigured(process.env);
  const usualStart = isLocal ? 'mandate dev' : 'mandate worker, and mandate serve';
  // The restore has only just added this file.
  const start = readServerFile(dataFolder) === undefined ? usualStart : 'mandate start';
  const other = 'Open runs and requests that are missing from this one will be cancelled.';
  return [
    ...(temporal === isLocal ? [] : [`The backup was made with another Temporal server. ${other}`]),
    'Everything is stopped, because anything that happened after the backup is missing. Next:',
    `  1. Start Mandate: ${start}`,
    '  2. Recover the missing results from Temporal: mandate restored --accept',
    '     Redo any missing pauses, revocations and applied rules from after the time that it prints.',
    '  3. Resume, in three steps: mandate start-again --reason restored',
    '  4. Confirm the actions that Mandate cannot look up: mandate inbox --unknown',
    ...(gap === undefined
      ? []
      : [
          `  5. If step 2 reports a gap, all calls and actions need approval until you have checked it and run: ${CLOSE_GAP}`,
        ]),
  ];
}
