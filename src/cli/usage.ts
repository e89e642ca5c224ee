import type { Command, CommanderError } from 'commander';
import { quoteInvalidValue } from '../policy/plain-text.ts';
import { usageError, type CommandError } from './errors.ts';

/** Adds the allowed values and the right help command to an error of Commander. */
export function toUsageError({ message }: CommanderError, program: Command): CommandError {
  const words = process.argv.slice(2);
  const typed = listTypedCommands(program, words);
  const command = typed.at(-1);
  const text = message.replace(/^error: /, '').replace('\n', ' ');
  if (command === undefined) return usageError(text, { hint: 'List all commands with: mandate --help --all' });

  const hint = `Show all arguments and options with: mandate ${words.slice(0, typed.length).join(' ')} --help`;
  const withAllowed = (fault: string, allowed: readonly string[]): CommandError =>
    usageError(`${fault}; use ${allowed.join(', ')}`, { hint, allowed });
  // Commander passes an unknown subcommand to the default one, which then complains about an argument.
  const subcommands = command.commands.map((each) => each.name());
  const next = words[typed.length] ?? '-';
  if (subcommands.length > 0 && !next.startsWith('-') && text.includes('Expected 0 arguments'))
    return withAllowed(`unknown command ${quoteInvalidValue(next)}`, subcommands);
  const missing = command.registeredArguments.find((each) => text === `missing required argument '${each.name()}'`);
  return missing?.argChoices === undefined ? usageError(text, { hint }) : withAllowed(text, missing.argChoices);
}

function listTypedCommands(parent: Command, [word, ...rest]: readonly string[]): Command[] {
  const found = parent.commands.find((each) => each.name() === word);
  return found === undefined ? [] : [found, ...listTypedCommands(found, rest)];
}
