import type { Command } from 'commander';
import { isTemporalConfigured, readConfig, getStoreLocation } from '../../config/config.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import { findEnvironment, isServiceStopped } from '../../dev/environment.ts';
import { openStore } from '../../store/open.ts';
import { prepareSearchAttributes } from '../../temporal/registration.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { convertDataFolder } from './convert-data-folder.ts';

export function addMigrateCommand(program: Command): void {
  program
    .command('migrate')
    .description('update the database and the search attributes')
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExample:\n  DATABASE_URL=postgres://... TEMPORAL_ADDRESS=temporal:7233 mandate migrate')
    .action(async ({ json = false }: { json?: boolean }) => {
      const migrations = await migrateStore();
      const namespace = await prepareNamespace();
      printAnswer(json, { migrations, ...(namespace === undefined ? {} : { namespace }) }, () =>
        [
          migrations.length === 0 ? 'The database is up to date.' : `Applied migrations: ${migrations.join(', ')}.`,
          namespace === undefined
            ? 'No Temporal server is running, so no search attributes were registered. The embedded server registers them automatically. For your own server, set TEMPORAL_ADDRESS and run: mandate migrate'
            : `Namespace ${namespace} has the search attributes that Mandate needs.`,
        ].join('\n'),
      );
    });
}

async function migrateStore(): Promise<readonly string[]> {
  const config = readConfig(process.env);
  const where = getStoreLocation(config);
  if ('file' in where) await prepareDataFolder(config.dataFolder, printToStderr);
  const store = await openStore(where);
  try {
    const { applied } = await store.migrate();
    await convertDataFolder(config.dataFolder, store);
    return applied;
  } finally {
    await store.close();
  }
}

async function prepareNamespace(): Promise<string | undefined> {
  const config = readConfig(process.env);
  if (!isTemporalConfigured(process.env) && (await isServiceStopped(config))) return undefined;
  const environment = await findEnvironment(config, process.env);
  if (environment === undefined) return undefined;
  const { connection, namespace } = environment;
  try {
    const obstacle = await prepareSearchAttributes(connection, namespace);
    if (obstacle !== undefined)
      printToStderr(`Mandate works without MandateStatus, but Temporal cannot filter runs by outcome. ${obstacle}`);
    return namespace;
  } finally {
    await environment.close();
  }
}
