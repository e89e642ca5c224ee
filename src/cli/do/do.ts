import { Option, type Command } from 'commander';
import { CodingAdapter } from '../../contract/run/pipeline.ts';
import { createRepeatableOption } from '../repeatable-option.ts';
import { DEFAULT_TOKENS, DEFAULT_USD, type DoOptions } from './options.ts';
import { startTask } from './start-task.ts';

export function addDoCommand(program: Command): void {
  program
    .command('do')
    .description('run a coding agent on a task, and push what you approve')
    .argument('[task]', 'the task in your own words, in quotes; optional with --pr or --issue')
    .addOption(
      new Option(
        '--pr <number|url>',
        "answer this pull request's comments, failed checks and conflict (default: none)",
      ).conflicts(['base', 'branch']),
    )
    .addOption(
      new Option('--issue <number|url>', 'give the agent this issue and its comments (default: none)').conflicts('pr'),
    )
    .addOption(
      createRepeatableOption('--trust <login>', 'with --pr or --issue, also use the texts of this bot or person'),
    )
    .addOption(createRepeatableOption('--check <command>', 'require this shell command to pass'))
    .option('--check-timeout <time>', 'fail a check after this time', '15m')
    .option('--setup <command>', 'run this shell command before the agent and the checks (default: none)')
    .addOption(
      new Option('--agent <client>', 'use this coding agent (default: the first installed)').choices(
        CodingAdapter.options,
      ),
    )
    .option('--model <name>', 'let the client use this model (default: its own setting)')
    .option('--program <file>', 'start this program in place of the client (default: the client on the PATH)')
    .option('--remote <name>', 'start from this remote (default: that of the current branch, or its upstream)')
    .option('--base <branch>', 'start from this branch of the remote (default: its default branch)')
    .option('--branch <name>', 'create this branch, or add a commit to it (default: a new one below mandate/)')
    .addOption(createRepeatableOption('--approver <user>', 'ask this user to review the commit in your place'))
    .option('--signoff', 'add your Signed-off-by to the commit')
    .option('--no-hooks', 'skip the git hooks pre-commit and commit-msg')
    .option(
      '--budget <amount>',
      `ask you after these dollars, or tokens with k or M (default: ${DEFAULT_USD}, or ${DEFAULT_TOKENS} if the client reports no prices)`,
    )
    .option('--no-plan', 'start working without a plan for you to approve')
    .addOption(createRepeatableOption('--allow-host <host>', 'let the sandbox reach this host, or localhost:PORT'))
    .addOption(
      createRepeatableOption('--copy <file>', 'copy this ignored file, such as .env, for the agent and the checks'),
    )
    .addOption(createRepeatableOption('--env <name>', 'pass this variable to the agent and the checks'))
    .option('--no-sandbox', 'run the agent and the checks with all your access')
    .option('--save', "save these options in the repository's git configuration for later tasks")
    .option('--no-saved', 'ignore the saved options; with --save, replace them all')
    // The opposites of options that may be saved.
    .addOption(new Option('--plan').hideHelp())
    .addOption(new Option('--hooks').hideHelp())
    .addOption(new Option('--no-signoff').hideHelp())
    .option('--print-pipeline', 'print the pipeline for "mandate run", and start nothing')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--detach', 'print the id of the run, and do not follow it')
    .option('--json', 'print events as JSON Lines, and the report last')
    .addHelpText('after', EXAMPLES)
    .action((task: string | undefined, options: DoOptions, command: Command) =>
      startTask(task, options, (name) => command.getOptionValueSource(name) === 'cli'),
    );
}

const EXAMPLES = `
Examples:
  mandate do "round the total" --setup "npm ci" --check "npm test" --copy .env --save
  mandate do "why is the cart test slow?"
  mandate do --issue 42
  mandate do --pr 12
  mandate do "use cents" --branch mandate/round-total-4f2a
  mandate do "update the README" --agent codex --no-plan --detach

The agent works in a clone of the remote's branch; your checkout is only read.
Mandate runs in the background, so Ctrl-C only stops following.

Exit codes: see mandate run --help`;
