import type { Command } from 'commander';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { resolveId } from '../ids.ts';
import { addOrderOptions, giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';

export function addTakeBackCommand(program: Command): void {
  addOrderOptions(program.command('take-back'))
    .description('take back your unused approval of a tool call')
    .argument('<request>', 'ID of the approved request')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate take-back 3Vw9hX2bLkqTzYc0dE5fGa --reason "wrong customer"\n\nThe agent receives a rejection with your reason.\n\nExit codes: 0 the call will not run, 3 refused',
    )
    .action(async (given: string, { reason, as, json }: OrderOptions) => {
      const requestId = await resolveId(given, 'request', 'change');
      const order = { requestId, ...omitUndefined({ reason }) };
      const answer = await giveOrder('take-back', as, (orders) => orders.takeBack(order));
      printOrderAnswer(json, answer, { requestId, ...answer });
    });
}
