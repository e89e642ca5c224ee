import type { Command } from 'commander';
import { proveAskAgain } from '../../client/prove-order.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { withMandate } from '../access/session.ts';
import { EXIT } from '../errors.ts';
import { attributeOrder } from '../order.ts';
import type { OrderOptions } from '../order.ts';
import { printAnswer } from '../output.ts';

export function addAllowAnotherRequestCommand(program: Command): void {
  program
    .command('ask-again')
    .description('allow another request for an action that you rejected')
    .argument('<request>', 'id of the rejected request')
    .option('--reason <text>', 'record this reason in the audit log (default: none)')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate ask-again 3Vw9hX2bLkqTzYc0dE5fGa --reason "the notes are corrected"\n\nExit codes: 0 allowed, 3 refused',
    )
    .action(askAgain);
}

async function askAgain(requestId: string, { reason, as, json = false }: OrderOptions): Promise<void> {
  const order = attributeOrder(as, omitUndefined({ reason }), (token, wanted) =>
    proveAskAgain(token, requestId, wanted),
  );
  const answer = await withMandate((mandate) => mandate.askAgain(requestId, order));
  printAnswer(json, { requestId, ...answer }, () => escapeControls(answer.message));
  process.exitCode = ['accepted', 'unchanged', 'Recorded'].includes(answer.outcome) ? EXIT.ok : EXIT.denied;
}
