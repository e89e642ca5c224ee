import { Option, type Command } from 'commander';
import { RULES_FILE } from '../../rules/file.ts';
import { readConfig, type Config } from '../../config/config.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { listTeamRules } from '../agent/setup/team.ts';
import { EXIT } from '../errors.ts';
import { joinParagraphs, printAnswer, printToStderr } from '../output.ts';
import { formatApprovalRules, listApprovalRules, formatConfiguredRules } from './approval-rules.ts';
import { formatCallRules, formatChecks, listCallRules, summarizeOtherRules, type CallRules } from './call-rules.ts';
import { readRulesSchema, SCHEMA_FILE } from './schema-file.ts';
import { hasOnlyRuns, narrowToRuns } from './used-rules.ts';

interface RulesOptions {
  readonly all?: boolean;
  readonly calls?: boolean;
  readonly json?: boolean;
  readonly schema?: boolean;
}

export function addRulesCommand(program: Command): void {
  program
    .command('rules')
    .description('show the rules for this folder, and run their tests')
    .option('--all', "also show other agents' rules and the default approval rules (piped output always has these)")
    .option('--calls', 'show only the rules for calls, and explain each built-in rule')
    .option('--json', 'print the approval rules as one JSON document; with --calls, the rules for calls')
    .addOption(
      new Option('--schema', 'print the JSON Schema of the rules file, for editors').conflicts(['all', 'calls']),
    )
    .addHelpText(
      'after',
      `
Rules for calls allow a call, deny it or require approval. You write them in
${RULES_FILE}. Approval rules are the operator's minimum requirements for
each action kind, and are set in the configuration file (MANDATE_CONFIG).

Examples:
  mandate rules
  mandate rules --all
  mandate rules --calls --json
  mandate rules --schema > ${SCHEMA_FILE}
  MANDATE_CONFIG=mandate.yaml mandate rules

Exit codes: 1 if this folder's rules file is invalid or fails a test, otherwise 0`,
    )
    .action(async (options: RulesOptions) => {
      if (options.schema === true) process.stdout.write(readRulesSchema());
      else await printRules(options);
    });
}

const TEST_HINT =
  "Test a command with: mandate judge 'COMMAND'\nTest a tool call with: mandate judge --tool NAME 'JSON'";
const CALLS_HINT = 'Explain the built-in rules with: mandate rules --calls';
const RUN_HINTS = [
  "Test an action with: mandate judge --tool KIND 'JSON'",
  'Show the built-in rules for coding agents with: mandate rules --calls',
];

async function printRules({ all = false, calls = false, json = false }: RulesOptions): Promise<void> {
  const config = readConfig(process.env);
  const callRules = await listCallRules(config);
  const problems = listOwnProblems(callRules, config);
  if (problems.length > 0) process.exitCode = EXIT.failed;
  const isBrief = !all && process.stdout.isTTY;
  const shown = isBrief ? callRules.filter(({ kinds }, index) => index === 0 || kinds !== undefined) : callRules;
  const others = summarizeOtherRules(callRules.filter((each) => !shown.includes(each)));
  const ofTeam = listTeamRules(config.dataFolder);
  const checks = [formatChecks(shown)];
  if (calls) {
    const rest = others.length === 0 ? [] : [...others, 'Show all rules for calls with: mandate rules --calls --all'];
    return printAnswer(json, callRules, () =>
      joinParagraphs([formatCallRules(shown, true)], ofTeam, [TEST_HINT, ...rest], checks),
    );
  }
  const approvalRules = await listApprovalRules(config);
  printAnswer(json, approvalRules, () => {
    const isNarrowed = !all && ofTeam.length === 0 && hasOnlyRuns(callRules, config);
    const files = formatCallRules(isNarrowed ? narrowToRuns(shown) : shown, false);
    if (!isBrief)
      return joinParagraphs(
        [files],
        ofTeam,
        isNarrowed ? RUN_HINTS : [TEST_HINT, CALLS_HINT],
        [formatApprovalRules(approvalRules, config)],
        checks,
      );
    const allHint = `Show ${others.length === 0 ? '' : 'the other rules and '}all approval rules with: mandate rules --all`;
    return joinParagraphs(
      [files],
      ofTeam,
      [formatConfiguredRules(approvalRules)],
      [...others, allHint, ...(isNarrowed ? RUN_HINTS : [CALLS_HINT, TEST_HINT])],
      checks,
    );
  });
  // That document has only the approval rules, so it would not explain the exit code.
  if (json) for (const problem of problems) printToStderr(escapeControls(problem));
}

/** Leaves out the files of other agents, because another project must not fail the CI of this one. */
function listOwnProblems(callRules: readonly CallRules[], { ruled }: Config): string[] {
  return callRules
    .filter(
      ({ appliesTo, file }) => appliesTo.includes('project') || (appliesTo.includes('actions') && file === ruled.file),
    )
    .flatMap(({ mistakes, tests }) => [...mistakes, ...tests.failures]);
}
