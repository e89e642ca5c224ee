import { Help, type Command, type Option } from 'commander';
import { formatTwoColumns } from '../values/plain-text.ts';
import { HELP_WITH_HOOKS } from './stored-key.ts';

const WIDTH = 80;

const WAYS_IN = [
  ['create a job', 'mandate new NAME --template mcp'],
  ['see its plan, or run it', 'mandate plan FILE, mandate run FILE'],
  ['govern your tools or MCP servers', 'govern(tool) in code, mandate mcp wrap'],
] as const;

const CODING_AGENTS = [
  ['govern your coding agent', 'mandate init'],
  ['give a coding agent a task', 'mandate do "TASK"'],
] as const;

// Some commands share a line, so that the help fits a terminal. A command alone shows its own description.
const EVERYDAY: readonly (string | readonly [names: string, description: string])[] = [
  ['dev, open', 'start Mandate locally, and open the web UI'],
  ['status, doctor', 'show what is running or waiting, or check your setup'],
  'inbox',
  ['approve, reject', 'approve or reject a request'],
  ['runs, show', 'list runs, or show the details of one'],
  'report',
  'rules',
  'judge',
  ['people, keys', 'manage approvers and keys'],
  ['pause, resume', 'pause an agent, a tool or a run, and resume it'],
];

const COMMAND_HELP = 'Options and examples: mandate <command> --help';

/** Sets the style of all help texts. Call it before adding commands, which inherit it. */
export function configureHelp(program: Command): void {
  program.helpOption('-h, --help', 'show this help').configureHelp({
    subcommandTerm: formatTerm,
    optionDescription: describeOption,
    visibleCommands: listVisibleCommands,
  });
  program.helpInformation = () => formatShortHelp(program, WAYS_IN);
}

/** Returns the help of the program and of each command, by the arguments that ask for it. */
export function listHelpTexts(program: Command): Record<string, string> {
  const help = program.createHelp();
  help.prepareContext({ helpWidth: WIDTH });
  const texts: Record<string, string> = { '--help --all': `${help.formatHelp(program, help)}\n${COMMAND_HELP}\n` };
  const collect = (command: Command, path: string): void => {
    let text = '';
    command.configureOutput({ writeOut: (part) => (text += part), getOutHelpWidth: () => WIDTH }).outputHelp();
    texts[`${path}--help`] = text;
    for (const each of command.commands) collect(each, `${path}${each.name()} `);
  };
  collect(program, '');
  texts[HELP_WITH_HOOKS] = formatShortHelp(program, [...WAYS_IN, ...CODING_AGENTS]);
  return texts;
}

/** Returns the subcommands without hidden aliases, and without `help`, which is in no group. */
export function listVisibleCommands(command: Command): Command[] {
  return new Help().visibleCommands(command).filter((each) => each.name() !== 'help');
}

/** Returns a help that fits a terminal of 24 lines together with the next prompt. */
function formatShortHelp(program: Command, waysIn: readonly (readonly [string, string])[]): string {
  const everyday = EVERYDAY.flatMap((row) => {
    if (typeof row !== 'string') return [row];
    const command = program.commands.find((each) => each.name() === row);
    return command === undefined ? [] : [[formatTerm(command), command.description()] as const];
  });
  return `Usage: mandate <command> [options]
${program.description()}

Get started:
${formatRows(waysIn)}

Everyday commands:
${formatRows(everyday)}

All commands: mandate --help --all    One command: mandate <command> --help
`;
}

function formatRows(rows: readonly (readonly [string, string])[]): string {
  return formatTwoColumns(rows).replaceAll(/^/gm, '  ');
}

function formatTerm(command: Command): string {
  const [first] = command.registeredArguments;
  if (first === undefined) return command.name();
  return `${command.name()} ${first.required ? `<${first.name()}>` : `[${first.name()}]`}`;
}

function describeOption(option: Option): string {
  const text = new Help().optionDescription(option);
  return option.mandatory ? `${text} (required)` : text;
}
