import type { Command, Option } from 'commander';
import { listVisibleCommands } from '../help.ts';

/** What the shell offers at one place of a command line. */
export interface Offer {
  /**
   * The command, followed by `-` for its options, by an option for its value, or by the position of an argument:
   * `mandate new -`, `mandate new --language`, `mandate new 0`. Every command has the first, and every option with a
   * value the second, so the scripts also parse the line with these keys.
   */
  readonly key: string;
  readonly words: readonly Word[];
  readonly hasFiles: boolean;
}

interface Word {
  readonly text: string;
  readonly description: string;
}

const FILE_VALUE = /^(?:file|folder|path|pipeline)$/;

// Commander does not know this option, because it would take it away from the commands.
const ALL_COMMANDS: Word = { text: '--all', description: 'with --help, list all commands' };

/** Returns the offers of a command and of all its subcommands. */
export function listOffers(command: Command, path = command.name()): Offer[] {
  const subcommands = listVisibleCommands(command);
  const implied = findDefaultCommand(command) ?? command;
  const options = implied.createHelp().visibleOptions(implied);
  const flags = options.map(({ long = '', description }) => ({ text: long, description: shorten(description) }));
  const positions = implied.registeredArguments.map((argument, index) =>
    offerValue(`${path} ${index}`, argument.name(), argument.argChoices),
  );
  if (subcommands.length > 0) {
    const words = subcommands.map((each) => ({ text: each.name(), description: each.description() }));
    positions[0] = { key: `${path} 0`, words, hasFiles: positions[0]?.hasFiles ?? false };
  }
  return [
    { key: `${path} -`, words: command.parent === null ? [...flags, ALL_COMMANDS] : flags, hasFiles: false },
    ...options.flatMap((option) => listValueOffers(path, option)),
    ...positions.filter(({ words, hasFiles }) => words.length > 0 || hasFiles),
    ...subcommands.flatMap((each) => listOffers(each, `${path} ${each.name()}`)),
  ];
}

function findDefaultCommand(command: Command): Command | undefined {
  // Commander has no public way to read it.
  const name: unknown = Reflect.get(command, '_defaultCommandName');
  return command.commands.find((each) => each.name() === name);
}

function listValueOffers(path: string, { flags, short, long, argChoices }: Option): Offer[] {
  const valueName = /[<[](.+)[>\]]/.exec(flags)?.[1];
  if (valueName === undefined) return [];
  return [short, long].flatMap((flag) =>
    flag === undefined ? [] : [offerValue(`${path} ${flag}`, valueName, argChoices)],
  );
}

function offerValue(key: string, valueName: string, choices: readonly string[] = []): Offer {
  return { key, words: choices.map((text) => ({ text, description: '' })), hasFiles: FILE_VALUE.test(valueName) };
}

/** Keeps the first clause, because a menu has one short line for each word. */
function shorten(description: string): string {
  return description.replace(/(?: \(|[;:] |, such as).*/s, '');
}
