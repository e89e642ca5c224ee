import { Client } from '@temporalio/client';
import { readIncomingMailSettings } from '../../config/mail.ts';
import { announceMailReader } from '../mail-presence.ts';
import { runInBackground, type RoleWorker } from '../role-worker.ts';
import { loadExtensions } from '../../temporal/extensions.ts';
import { createWarningLogger } from './common.ts';
import type { WorkersOptions } from './role-options.ts';

/**
 * Creates the worker of the role `mail`, which has no access to the store. Returns an empty list if incoming mail is
 * not configured.
 */
export async function createMailWorkers({
  connection,
  namespace,
  config,
}: Pick<WorkersOptions, 'connection' | 'namespace' | 'config'>): Promise<RoleWorker[]> {
  const incoming = readIncomingMailSettings(config.mail);
  if (incoming === undefined) return [];
  // Imported here, because its libraries are large and would delay every command.
  const { readMail } = await import('../../mailbox/mail-reader.ts');
  const extensions = await loadExtensions(config);
  const client = new Client({ connection, namespace, ...extensions.options });
  const ending = new AbortController();
  const run = async (): Promise<void> => {
    const presence = runInBackground(
      (stopping) => announceMailReader(connection, namespace, stopping),
      createWarningLogger('cannot announce the mail reader, so emails may not offer replies; restart this worker'),
    );
    try {
      await readMail(client, incoming, ending.signal);
    } finally {
      await presence.stop();
    }
  };
  return [{ run, shutdown: () => ending.abort() }];
}
