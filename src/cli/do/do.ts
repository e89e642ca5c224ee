import { Option } from 'commander';
import type { Command } from 'commander';
import { CodingAdapter } from '../../contract/run/pipeline.ts';
import { createRepeatableOption } from '../repeatable-option.ts';
import type { DoOptions } from './options.ts';
import { DEFAULT_TOKENS, DEFAULT_USD } from './options.ts';
import { startTask } from './start-task.ts';

export function addDoCommand(program: Command): void {
  program
    .command('do')
    .description('run a coding agent on a task, and push what you approve')
    .argument('<task>', 'the task in your own words, in quotes')
    .addOption(createRepeatableOption('--check <command>', 'require this shell command to pass'))
    .option('--check-timeout <time>', 'fail a check after this time', '15m')
    .option('--setup <command>', 'run this shell command before the agent and the checks (default: none)')
    .addOption(
      new Option('--agent <client>', 'use this coding agent (default: the first installed)').choices(
        CodingAdapter.options,
      ),
    )
    .option('--program <file>', 'start this program in place of the client (default: the client on the PATH)')
    .option('--remote <name>', 'start from this remote and push to it (default: that of the current branch)')
    .option('--base <branch>', 'start from this branch of the remote (default: its default branch)')
    .option(
      '--budget <amount>',
      `ask you after these dollars, or tokens with k or M (default: ${DEFAULT_USD}, or ${DEFAULT_TOKENS} if the client reports no prices)`,
    )
    .option('--no-plan', 'start working without a plan for you to approve')
    .addOption(createRepeatableOption('--allow-host <host>', 'let the sandbox reach this host too'))
    .option('--no-sandbox', 'run the agent and the checks with all your access')
    .option('--print-pipeline', 'print the pipeline for "mandate run", and start nothing')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--detach', 'print the id of the run, and do not follow it')
    .option('--json', 'print events as JSON Lines, and the report last')
    .addHelpText('after', EXAMPLES)
    .action((task: string, options: DoOptions) => startTask(task, options));
}

const EXAMPLES = `
Examples:
  mandate do "fix the flaky cart test" --check "npm test"
  mandate do "add a CSV export" --setup "npm ci" --check "npm test" --budget 10
  mandate do "update the README" --agent codex --no-plan --detach

The agent works in a clone of the remote's branch; your checkout is only read.
Mandate runs in the background, so Ctrl-C only stops following.

Exit codes: see mandate run --help`;
