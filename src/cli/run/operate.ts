import type { Command } from 'commander';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { readConfigToStop } from '../access/stop-config.ts';
import { addOrderOptions, giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';
import { resolveId } from '../ids.ts';

export const NOTES =
  'The personal token in MANDATE_TOKEN or MANDATE_TOKEN_FILE proves who you are. Without a token, the command is accepted only if Mandate trusts all its users: with "mandate dev" or MANDATE_TRUST_NAMESPACE=yes.\n\nExit codes: 0 done, 3 refused';

export function addRevokeRunCommand(program: Command): void {
  addRunOrderCommand(program, 'revoke', "stop a run's agents immediately");
}

export function addCancelRunCommand(program: Command): void {
  addRunOrderCommand(program, 'cancel', 'cancel a run, but let actions in progress finish');
}

function addRunOrderCommand(program: Command, order: 'revoke' | 'cancel', description: string): void {
  const notes =
    order === 'cancel' ? `You needn't be an operator to cancel a run that you started by name.\n\n${NOTES}` : NOTES;
  addOrderOptions(
    program.command(order).description(description).argument('<run>', 'ID of the run, from: mandate runs'),
  )
    .option('--json', 'print one JSON document: {runId, outcome, status, message, goesOn}')
    .addHelpText('after', `\nExample:\n  mandate ${order} 5062745219882361 --reason "wrong branch"\n\n${notes}`)
    .action(async (given: string, { as, json, reason }: OrderOptions) => {
      const config = await readConfigToStop();
      const runId = await resolveId(given, 'run', 'change', config);
      const answer = await giveOrder(
        order,
        as,
        (orders) => orders.operate(runId, { order, ...omitUndefined({ reason }) }),
        { config },
      );
      printOrderAnswer(json, { runId, ...answer });
    });
}
