import type { Command, CommanderError } from 'commander';
import { quoteInvalidValue } from '../values/plain-text.ts';
import { usageError, type CommandError } from './errors.ts';
import { suggestCommands } from './suggestions.ts';

/** Adds the allowed values and the right help command to an error of Commander. */
export function toUsageError({ message }: CommanderError, program: Command): CommandError {
  const words = process.argv.slice(2);
  const typed = listTypedCommands(program, words);
  const command = typed.at(-1);
  const text = message.replace(/^error: /, '').replace('\n', ' ');
  if (command === undefined) return toUnknownCommandError(text);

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

/** Commander suggests commands by their spelling, and so `dev` for `deny`. For common words, the meaning counts. */
function toUnknownCommandError(text: string): CommandError {
  const hint = 'List all commands with: mandate --help --all';
  const [fault, word = ''] = /^unknown command '([\w-]+)'/.exec(text) ?? [];
  const suggestions = suggestCommands(word);
  const [likeliest] = suggestions[0] ?? [];
  if (likeliest === undefined) return usageError(text, { hint });
  const name = likeliest.replace(/ ['"]?[A-Z].*/, '');
  return usageError(`${fault} (Did you mean ${name}?)`, { hint, suggestions });
}

function listTypedCommands(parent: Command, [word, ...rest]: readonly string[]): Command[] {
  const found = parent.commands.find((each) => each.name() === word);
  return found === undefined ? [] : [found, ...listTypedCommands(found, rest)];
}
