import type { Command } from 'commander';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { addOrderOptions, giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';
import { resolveId } from '../ids.ts';

export function addAllowAnotherRequestCommand(program: Command): void {
  addOrderOptions(program.command('ask-again'))
    .description('allow a new request for an action that you rejected')
    .argument('<request>', 'ID of the rejected request')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate ask-again 3Vw9hX2bLkqTzYc0dE5fGa --reason "the notes are corrected"\n\nExit codes: 0 allowed, 3 refused',
    )
    .action(async (given: string, { reason, as, json }: OrderOptions) => {
      const requestId = await resolveId(given, 'request', 'change');
      const order = { requestId, ...omitUndefined({ reason }) };
      const answer = await giveOrder('ask-again', as, (orders) => orders.askAgain(order));
      printOrderAnswer(json, answer, { requestId, ...answer });
    });
}
