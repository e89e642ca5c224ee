import type { Command } from 'commander';
import { readConfigToStop } from '../access/stop-config.ts';
import { createAsOption } from '../access/current-user.ts';
import { resolveId } from '../ids.ts';
import { giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';

interface CorrectOptions extends OrderOptions {
  readonly receipt: string;
  readonly reason: string;
}

export function addCorrectCommand(program: Command): void {
  program
    .command('correct')
    .description("record that a completed action didn't happen after all")
    .argument('<action>', 'ID of the action')
    .requiredOption('--receipt <digest>', 'the receipt that is wrong, from: mandate show ACTION')
    .requiredOption('--reason <text>', 'record in the ledger how you know')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate correct Q-zCyviofqJKaZ_DDCSiutsH --receipt 9b2ec851db948349 --reason "the email bounced"\n\nA plan that is still running stops, and repeating the action needs approval.\n\nExit codes: 0 correction recorded, 3 refused',
    )
    .action(async (given: string, { receipt, reason, as, json }: CorrectOptions) => {
      const config = await readConfigToStop();
      const requestId = await resolveId(given, 'request', 'change', config);
      const order = { requestId, receipt, reason };
      const answer = await giveOrder('correct', as, (orders) => orders.correct(order), { config });
      printOrderAnswer(json, answer, { requestId, ...answer });
    });
}
