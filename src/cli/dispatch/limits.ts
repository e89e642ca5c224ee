import { capitalizeFirstLetter } from '../../contract/text.ts';
import type { Command } from 'commander';
import { escapeControls } from '../../policy/plain-text.ts';
import { resumeCommand, toPauseTarget } from '../../policy/pause.ts';
import type { RecordsAccess } from '../access/api.ts';
import { runAsOperator } from '../access/operator.ts';
import { printAnswer } from '../output.ts';
import { parseLimitTarget, printLimits } from './limits-show.ts';
import type { Choice, ChoiceOptions } from './limits-show.ts';
import { pauseText, parseReason } from './pause-text.ts';

export function addLimitsCommands(program: Command): void {
  const limits = program.command('limits').description('show and reset limits and circuit breakers');
  addTargetOptions(limits.command('show', { isDefault: true }))
    .description('show the limits on actions, and how long actions must wait')
    .option('--json', 'print one JSON document: {configured, layers}')
    .addHelpText('after', '\nExamples:\n  mandate limits\n  mandate limits --tool webhook --json')
    .action(printLimits);
  addTargetOptions(limits.command('reset'))
    .description('reset all limits, or the limits of one kind of action or one agent; pauses stay')
    .option('--reason <text>', 'record this reason in the audit log (default: none)')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document: {outcome, tool, agent}')
    .addHelpText('after', '\nExample:\n  mandate limits reset --tool webhook --reason "the server works again"')
    .action((options) => changeLimits('reset', options));
  addTargetOptions(limits.command('pause'))
    .description('pause all actions, the actions of one kind, or one agent with its programs in all runs')
    .option('--reason <text>', 'record this reason in the audit log (default: none)')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document: {outcome, tool, agent, by, reason, since}')
    .addHelpText('after', '\nExample:\n  mandate limits pause --tool social_post --reason "wrong campaign"')
    .action((options) => changeLimits('pause', options));
  addTargetOptions(limits.command('resume'))
    .description('resume what was paused with the same options')
    .option('--reason <text>', 'record this reason in the audit log (default: none)')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document: {outcome, tool, agent, by, reason, since}')
    .addHelpText('after', '\nExample:\n  mandate limits resume --tool social_post')
    .action((options) => changeLimits('resume', options));
}

function addTargetOptions(command: Command): Command {
  return command
    .option('--tool <kind>', 'select only this kind of action (default: all)')
    .option('--agent <id>', 'select only this agent (default: all)');
}

interface ChangeOptions extends ChoiceOptions {
  readonly reason?: string;
  readonly as?: string;
  readonly json?: boolean;
}

interface Order {
  readonly choice: Choice;
  readonly by: string;
  readonly reason: string;
  readonly time: string;
}

interface Changed {
  readonly outcome: string;
  readonly by?: string;
  readonly reason?: string;
  readonly since?: string;
}

type Change = (records: RecordsAccess, order: Order) => Promise<{ readonly changed: Changed; readonly text: string }>;

const resetChosenLimits: Change = async ({ limits }, { choice, time: now, ...order }) => {
  await limits.resetLimits({ ...choice, ...order, now });
  return { changed: { outcome: 'reset' }, text: `Reset the limits of ${describeChosenActions(choice)}.` };
};

const pauseChosenTarget: Change = async ({ pauses }, { choice, ...order }) => {
  const target = toPauseTarget(choice);
  const { first, pause: existing } = await pauses.pause(target, order);
  const text = first
    ? `Paused ${describePausedWork(choice)}. Resume with: ${resumeCommand(target)}`
    : `${capitalizeFirstLetter(describePausedWork(choice))} were already paused ${pauseText(existing)}. Resume with: ${resumeCommand(target)}`;
  return { changed: { outcome: first ? 'paused' : 'already_paused', ...existing }, text };
};

const resumeChosenTarget: Change = async ({ pauses }, { choice, ...order }) => {
  const lifted = await pauses.resume(toPauseTarget(choice), order);
  if (lifted === undefined) {
    return {
      changed: { outcome: 'not_paused' },
      text: `Nothing was resumed, because no pause is for exactly ${describePausedWork(choice)}. List all pauses with: mandate paused`,
    };
  }
  const text = `Resumed ${describePausedWork(choice)}. They were paused ${pauseText(lifted)}.`;
  return { changed: { outcome: 'resumed', ...lifted }, text };
};

const CHANGES = { reset: resetChosenLimits, pause: pauseChosenTarget, resume: resumeChosenTarget } as const;

/** Changes limits for all processes immediately. */
async function changeLimits(change: keyof typeof CHANGES, options: ChangeOptions): Promise<void> {
  const choice = parseLimitTarget(options);
  const reason = parseReason(options.reason);
  const { changed, text } = await runAsOperator(options.as, `limits ${change}`, (records, by) =>
    CHANGES[change](records, { choice, by, reason, time: new Date().toISOString() }),
  );
  const { outcome, ...details } = changed;
  const { tool = null, agent = null } = choice;
  printAnswer(options.json ?? false, { outcome, tool, agent, ...details }, () => text);
}

/** Returns, for example, `webhook actions of agent packer`. */
function describeChosenActions({ tool, agent }: Choice): string {
  const actions = tool === undefined ? 'all actions' : `${tool} actions`;
  return agent === undefined ? actions : `${actions} of agent ${escapeControls(agent)}`;
}

/** A pause of an agent also halts its programs. */
function describePausedWork(choice: Choice): string {
  return choice.agent !== undefined && choice.tool === undefined
    ? `all programs and actions of agent ${escapeControls(choice.agent)}`
    : describeChosenActions(choice);
}
