import type { Command } from 'commander';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { isTaken } from '../../contract/orders.ts';
import { readConfigForOrder } from '../access/stop-config.ts';
import { addOrderOptions, giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';
import { printLimits, readOrderedTarget, type ChoiceOptions } from './limits-show.ts';
import { parseReason } from './pause-text.ts';

export function addLimitsCommands(program: Command): void {
  const limits = program.command('limits').description('show and reset limits and circuit breakers');
  addTargetOptions(limits.command('show', { isDefault: true }))
    .description('show the limits on actions, and how long actions must wait')
    .option('--json', 'print one JSON document: {configured, layers}')
    .addHelpText('after', '\nExamples:\n  mandate limits\n  mandate limits --tool webhook --json')
    .action(printLimits);
  addOrderOptions(addTargetOptions(limits.command('reset')))
    .description('reset all limits, or the limits for one action kind or agent, without lifting pauses')
    .option('--json', 'print one JSON document: {outcome, tool, agent}')
    .addHelpText('after', '\nExample:\n  mandate limits reset --tool webhook --reason "the server works again"')
    .action((options) => orderLimits('reset', options));
  addOrderOptions(addTargetOptions(limits.command('pause')))
    .description('pause all actions, one action kind, or one agent and its processes in all runs')
    .option('--json', 'print one JSON document: {outcome, tool, agent, by, reason, since}')
    .addHelpText('after', '\nExample:\n  mandate limits pause --tool social_post --reason "wrong campaign"')
    .action((options) => orderLimits('pause', options));
  addOrderOptions(addTargetOptions(limits.command('resume')))
    .description('resume what was paused with the same options')
    .option('--json', 'print one JSON document: {outcome, tool, agent, by, reason, since}')
    .addHelpText('after', '\nExample:\n  mandate limits resume --tool social_post')
    .action((options) => orderLimits('resume', options));
}

function addTargetOptions(command: Command): Command {
  return command
    .option('--tool <name>', 'select only this tool or action kind (default: all)')
    .option('--agent <id>', 'select only this agent (default: all)');
}

/** The outcomes in the JSON of these commands, if something has changed and if not. */
const OUTCOMES = {
  reset: ['reset', 'reset'],
  pause: ['paused', 'already_paused'],
  resume: ['resumed', 'not_paused'],
} as const;

async function orderLimits(order: keyof typeof OUTCOMES, options: ChoiceOptions & OrderOptions): Promise<void> {
  const config = await readConfigForOrder(order);
  const choice = await readOrderedTarget(order, options, config);
  const wanted = { order, reason: parseReason(options.reason), ...omitUndefined(choice) };
  const answer = await giveOrder(`limits ${order}`, options.as, (orders) => orders.orderLimits(wanted), { config });
  const { tool = null, agent = null } = choice;
  const document = { outcome: OUTCOMES[order][answer.changed ? 0 : 1], tool, agent, ...answer.pause };
  printOrderAnswer(options.json, answer, isTaken(answer) ? document : answer);
}
