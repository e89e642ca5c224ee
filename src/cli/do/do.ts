import { Option, type Command } from 'commander';
import { CodingAdapter } from '../../contract/run/pipeline.ts';
import { createRepeatableOption } from '../repeatable-option.ts';
import { DEFAULT_TOKENS, DEFAULT_USD, type DoOptions } from './options.ts';
import { startTask } from './start-task.ts';
import { createAsOption } from '../access/current-user.ts';

export function addDoCommand(program: Command): void {
  program
    .command('do')
    .description('run a coding agent on a task, and push what you approve')
    .argument('[task]', 'the task in your own words, in quotes; optional with --pr or --issue')
    .addOption(
      new Option(
        '--pr <number|url>',
        "address this pull request's comments, failed checks and merge conflicts (default: none)",
      ).conflicts(['base', 'branch']),
    )
    .addOption(
      new Option('--issue <number|url>', 'give the agent this issue and its comments (default: none)').conflicts('pr'),
    )
    .addOption(
      createRepeatableOption('--trust <login>', 'with --pr or --issue, also include text written by this bot or user'),
    )
    .addOption(createRepeatableOption('--check <command>', 'require this shell command to pass'))
    .option('--check-timeout <time>', 'fail a check that takes longer than this', '15m')
    .option('--setup <command>', 'run this shell command before the agent and the checks (default: none)')
    .addOption(
      new Option('--agent <client>', 'use this coding agent (default: the first one installed)').choices(
        CodingAdapter.options,
      ),
    )
    .option('--model <name>', "use this model (default: the client's own setting)")
    .option('--program <file>', 'run this program instead of the client (default: the client on the PATH)')
    .option('--remote <name>', "start from this remote (default: the current branch's remote, or its upstream)")
    .option('--base <branch>', 'start from this branch of the remote (default: its default branch)')
    .option('--branch <name>', 'create this branch, or add a commit to it (default: a new one under mandate/)')
    .addOption(createRepeatableOption('--approver <user>', 'have this user review the commit instead of you'))
    .option('--signoff', 'add your Signed-off-by to the commit')
    .option('--no-hooks', 'skip the pre-commit and commit-msg git hooks')
    .option(
      '--budget <amount>',
      `ask whether to continue after this many dollars, or tokens with a k or M suffix (default: ${DEFAULT_USD}, or ${DEFAULT_TOKENS} if the client reports no prices)`,
    )
    .option('--no-plan', 'start working without a plan for you to approve')
    .addOption(createRepeatableOption('--allow-host <host>', 'let the sandbox reach this host, or localhost:PORT'))
    .addOption(
      createRepeatableOption('--copy <file>', 'copy this ignored file, such as .env, for the agent and the checks'),
    )
    .addOption(createRepeatableOption('--env <name>', 'pass this environment variable to the agent and the checks'))
    .option('--no-sandbox', 'run the agent and the checks with your full permissions')
    .option('--save', "save these options in the repository's git configuration for later tasks")
    .option('--no-saved', 'ignore the saved options; with --save, replace them all')
    // The opposites of options that may be saved.
    .addOption(new Option('--plan').hideHelp())
    .addOption(new Option('--hooks').hideHelp())
    .addOption(new Option('--no-signoff').hideHelp())
    .option('--print-pipeline', 'print the pipeline for "mandate run" without starting it')
    .addOption(createAsOption())
    .option('--detach', 'print the run ID instead of following the run')
    .option('--json', 'print events as JSON Lines, followed by the report')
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

The agent works in a clone of the remote's branch; your checkout is not changed.
Mandate runs in the background, so the task continues after Ctrl-C.

Exit codes: see mandate run --help`;
