import { readFileSync } from 'node:fs';
import { Command, CommanderError, Help } from 'commander';
import type { Argument, Option } from 'commander';
import { CODE_FOLDER } from '../code-folder.ts';
import { EXIT, formatErrorForOutput, usageError } from './errors.ts';
import type { CommandError } from './errors.ts';

type AddCommands = (program: Command) => void;

// In the order of the help. Loaded separately, because many libraries are needed only by some commands.
const COMMAND_LOADERS: Readonly<Record<string, Readonly<Record<string, () => Promise<AddCommands>>>>> = {
  Run: {
    do: async () => (await import('./do/do.ts')).addDoCommand,
    dev: async () => (await import('./setup/dev.ts')).addDevCommand,
    status: async () => (await import('./status.ts')).addStatusCommand,
    init: async () => (await import('./agent/init.ts')).addInitCommand,
    mcp: async () => (await import('./mcp/mcp.ts')).addMcpCommands,
    new: async () => (await import('./new.ts')).addCreatePipelineCommand,
    run: async () => (await import('./run/run.ts')).addRunCommand,
    check: async () => (await import('./run/check.ts')).addCheckPipelineCommand,
    follow: async () => (await import('./run/run.ts')).addFollowCommand,
    schedule: async () => (await import('./run/schedule.ts')).addScheduleCommands,
    runs: async () => (await import('./run/runs.ts')).addRunsCommand,
    show: async () => (await import('./run/runs.ts')).addShowCommand,
    logs: async () => (await import('./run/logs.ts')).addAgentLogsCommand,
    report: async () => (await import('./run/runs.ts')).addReportCommand,
    artifact: async () => (await import('./run/artifact.ts')).addArtifactCommand,
  },
  Decide: {
    serve: async () => (await import('./setup/serve.ts')).addServeCommand,
    inbox: async () => (await import('./approval/inbox.ts')).addInboxCommand,
    approve: async () => (await import('./approval/decide.ts')).addApproveCommand,
    reject: async () => (await import('./approval/decide.ts')).addRejectCommand,
    'ask-again': async () => (await import('./approval/ask-again.ts')).addAllowAnotherRequestCommand,
    reconcile: async () => (await import('./dispatch/reconcile.ts')).addReconcileCommand,
    prove: async () => (await import('./approval/prove.ts')).addProveCommands,
  },
  Control: {
    pause: async () => (await import('./run/pause.ts')).addPauseCommand,
    resume: async () => (await import('./run/pause.ts')).addResumeCommand,
    paused: async () => (await import('./run/paused.ts')).addPausedCommand,
    redirect: async () => (await import('./run/redirect.ts')).addRedirectAgentCommand,
    cancel: async () => (await import('./run/operate.ts')).addCancelRunCommand,
    revoke: async () => (await import('./run/operate.ts')).addRevokeRunCommand,
    'stop-all': async () => (await import('./run/pause.ts')).addStopAllCommand,
    'start-again': async () => (await import('./run/pause.ts')).addStartAgainCommand,
    restored: async () => (await import('./restored.ts')).addRestoredCommand,
  },
  Policy: {
    rules: async () => (await import('./approval/rules.ts')).addApprovalRulesCommand,
    grant: async () => (await import('./standing-approval/grant.ts')).addGrantCommand,
    mandates: async () => (await import('./standing-approval/mandates.ts')).addMandatesCommand,
    withdraw: async () => (await import('./standing-approval/mandates.ts')).addWithdrawCommand,
    agents: async () => (await import('./agent/agents.ts')).addAgentsCommands,
    limits: async () => (await import('./dispatch/limits.ts')).addLimitsCommands,
    routes: async () => (await import('./setup/routes.ts')).addNotificationRoutesCommand,
    attest: async () => (await import('./dispatch/attest.ts')).addAttestCommands,
    judge: async () => (await import('./agent/judge.ts')).addJudgeCommand,
    classify: async () => (await import('./dispatch/classify.ts')).addClassifyCommand,
  },
  Audit: {
    ledger: async () => (await import('./ledger.ts')).addLedgerCommands,
    calls: async () => (await import('./dispatch/calls.ts')).addListOutgoingCallsCommand,
  },
  'Set up': {
    doctor: async () => (await import('./setup/doctor.ts')).addDoctorCommand,
    people: async () => {
      const { addPeopleCommands } = await import('./approval/people.ts');
      const { addPeoplePhoneCommand: addPhoneCommand } = await import('./approval/phone.ts');
      return (program) => {
        addPeopleCommands(program);
        addPhoneCommand(program);
      };
    },
    tokens: async () => (await import('./approval/tokens.ts')).addTokensCommands,
    keys: async () => (await import('./agent/keys.ts')).addKeysCommands,
    codec: async () => (await import('./operations/codec.ts')).addCodecCommand,
    migrate: async () => (await import('./setup/migrate.ts')).addMigrateCommand,
    worker: async () => (await import('./setup/worker.ts')).addWorkerCommand,
    executor: async () => (await import('./dispatch/executor.ts')).addExecutorCommands,
    health: async () => (await import('./operations/health.ts')).addHealthCommand,
    backup: async () => (await import('./operations/backup.ts')).addBackupCommand,
    restore: async () => (await import('./operations/backup.ts')).addRestoreCommand,
    prune: async () => (await import('./operations/prune.ts')).addPruneCommand,
  },
};

/** Runs the command line. Loads only the named command, or all of them if the name is unknown. */
export async function runCommandLine(commandToLoad = ''): Promise<void> {
  const isOne = Object.values(COMMAND_LOADERS).some((group) => Object.hasOwn(group, commandToLoad));
  const program = await createProgram((name) => !isOne || name === commandToLoad);
  try {
    await program.parseAsync();
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return;
    if (error instanceof CommanderError && error.code === 'commander.help') {
      // The help was printed because a subcommand is missing.
      process.exitCode = EXIT.usage;
      return;
    }
    const reported = error instanceof CommanderError ? toUsageError(error, findTypedCommandPrefix(program)) : error;
    const { text, exitCode } = formatErrorForOutput(reported, process.argv.includes('--json'));
    process.stderr.write(`${text}\n`);
    process.exitCode = exitCode;
  }
}

/** Returns the help and version texts by command line. The build stores them, so that printing them is fast. */
export async function helpOutputsByArguments(): Promise<Record<string, string>> {
  const program = await createProgram(() => true);
  const version = `${program.version()}\n`;
  const texts: Record<string, string> = { '--version': version, '-V': version };
  const collectHelpTexts = (command: Command, path: string): void => {
    let text = '';
    command.configureOutput({ writeOut: (part) => (text += part), getOutHelpWidth: () => 80 }).outputHelp();
    texts[`${path}--help`] = texts[`${path}-h`] = text;
    for (const each of command.commands) collectHelpTexts(each, `${path}${each.name()} `);
  };
  collectHelpTexts(program, '');
  return { ...texts, '': texts['--help'] ?? '' };
}

/** Returns the names of the command and subcommand that the user typed, each with a space. */
function findTypedCommandPrefix(program: Command): string {
  let prefix = '';
  let command: Command | undefined = program;
  for (const word of process.argv.slice(2)) {
    command = command.commands.find((each) => each.name() === word);
    if (command === undefined) break;
    prefix += `${word} `;
  }
  return prefix;
}

function toUsageError({ message }: CommanderError, commandPrefix: string): CommandError {
  const hint = `Show all arguments and options with: mandate ${commandPrefix}--help`;
  return usageError(message.replace(/^error: /, '').replace('\n', ' '), { hint });
}

/** Returns the command line with the wanted commands. */
export async function createProgram(isWanted: (name: string) => boolean): Promise<Command> {
  const { version } = JSON.parse(readFileSync(new URL('../package.json', CODE_FOLDER), 'utf8')) as {
    version: string;
  };
  const program = new Command('mandate')
    .description('Rules, approvals and an audit log for AI agents.')
    .version(version, '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show this help')
    .configureHelp({
      subcommandTerm: (command) =>
        [command.name(), ...command.registeredArguments.slice(0, 1).map(formatArgument)].join(' '),
      optionDescription: describeOption,
      // Without the command `help`, which is in no group.
      visibleCommands: (command) => [...command.commands],
    })
    .addHelpText('after', '\nRun "mandate <command> --help" for options and examples.')
    .exitOverride()
    .configureOutput({ outputError: () => undefined });
  for (const [group, commands] of Object.entries(COMMAND_LOADERS)) {
    program.commandsGroup(`${group}:`);
    for (const [name, load] of Object.entries(commands)) if (isWanted(name)) (await load())(program);
  }
  return program;
}

function formatArgument(argument: Argument): string {
  return argument.required ? `<${argument.name()}>` : `[${argument.name()}]`;
}

function describeOption(option: Option): string {
  const text = new Help().optionDescription(option);
  return option.mandatory ? `${text} (required)` : text;
}
