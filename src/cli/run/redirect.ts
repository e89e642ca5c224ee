import type { Command } from 'commander';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { usageError } from '../errors.ts';
import { addOrderOptions, giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';
import { NOTES } from './operate.ts';
import { resolveId } from '../ids.ts';

interface RedirectOptions extends OrderOptions {
  readonly objective?: string;
  readonly adjust?: string;
  readonly scope?: string;
  readonly stage?: string;
}

export function addRedirectAgentCommand(program: Command): void {
  const command = program
    .command('redirect')
    .description('change the task of a running agent')
    .argument('<run>', 'ID of the run, from: mandate runs')
    .option('--objective <text>', 'give the agent this objective (default: unchanged)')
    .option('--adjust <text>', 'ask the agent for these changes to its current work (default: none)')
    .option(
      '--scope <pattern>',
      'allow only actions whose target matches field=pattern[,field=pattern]; repeat it to allow more (default: unchanged)',
      (pattern: string, earlier?: string) => (earlier === undefined ? pattern : `${earlier}\n${pattern}`),
    )
    .option('--stage <name>', 'redirect the agent of this stage (default: the running stage)');
  addOrderOptions(command)
    .option('--json', 'print one JSON document: {runId, outcome, status, message, goesOn}')
    .addHelpText(
      'after',
      `\nThe agent's current turn stops, and a new one starts with the changes. An agent that isn't repeatable receives them with\nthe answer to its next proposal.\n\nExample:\n  mandate redirect 5062745219882361 --objective "Translate the manual into Dutch" --scope "repo=acme/manual"\n\n${NOTES}`,
    )
    .action(async (given: string, { as, json = false, adjust, reason, objective, scope, stage }: RedirectOptions) => {
      const plan = omitUndefined({ objective, adjustments: adjust, scope });
      if (Object.keys(plan).length === 0) {
        throw usageError('No change given. Use --objective, --adjust or --scope.', {
          field: 'objective',
          hint: 'Show all options and an example with: mandate redirect --help',
        });
      }
      const runId = await resolveId(given, 'run', 'change');
      const wanted = { order: 'redirect' as const, ...plan, ...omitUndefined({ reason, stage }) };
      printOrderAnswer(json, {
        runId,
        ...(await giveOrder('redirect', as, (orders) => orders.operate(runId, wanted))),
      });
    });
}
