import type { Command } from 'commander';
import { readConfig } from '../../config/config.ts';
import { listEntries, NO_ENCRYPTION } from '../../config/payload-key-file.ts';
import { createAsOption } from '../access/current-user.ts';
import { requireOperator } from '../access/operator.ts';
import { withStore } from '../access/store.ts';
import { CommandError } from '../errors.ts';
import { printAnswer } from '../output.ts';

interface Options {
  readonly as?: string;
  readonly json?: boolean;
}

export function addPayloadKeysCommand(program: Command): void {
  program
    .command('payload-keys')
    .description('print MANDATE_PAYLOAD_KEYS for your own workers')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document: {payloadKeys}')
    .addHelpText(
      'after',
      '\nExample:\n  export MANDATE_PAYLOAD_KEYS=$(mandate payload-keys)\n\nAnyone with these keys can read and forge the data in Temporal.',
    )
    .action(printPayloadKeys);
}

async function printPayloadKeys({ as, json = false }: Options): Promise<void> {
  const config = readConfig(process.env);
  await withStore((store) => requireOperator(as, 'payload-keys', store, config));
  // Workers get the keys before the server starts to encrypt, and shouldn't need a second restart then.
  const payloadKeys = listEntries(config.payloadKeys)
    .filter((entry) => entry !== NO_ENCRYPTION)
    .join(',');
  if (payloadKeys === '') {
    throw new CommandError('NothingHere', `There are no payload keys in ${config.dataFolder}.`, {
      hint: 'Only "mandate start" creates one, for its embedded Temporal. If the server has MANDATE_PAYLOAD_KEYS, give your workers the same value.',
    });
  }
  printAnswer(json, { payloadKeys }, () => payloadKeys);
}
