import type { Command } from 'commander';
import { RULES_FILE } from '../../rules/file.ts';
import { readConfig } from '../../config/config.ts';
import { listTeamRules } from '../agent/setup/team.ts';
import { printAnswer } from '../output.ts';
import { formatApprovalRules, listApprovalRules, formatConfiguredRules } from './approval-rules.ts';
import { formatCallRules, listCallRules, summarizeOtherRules } from './call-rules.ts';

interface RulesOptions {
  readonly all?: boolean;
  readonly calls?: boolean;
  readonly json?: boolean;
}

export function addRulesCommand(program: Command): void {
  program
    .command('rules')
    .description('show the rules that apply in this folder')
    .option('--all', "also show other agents' rules and the default approval rules, as in a pipe")
    .option('--calls', 'show only the rules for calls, and explain each built-in rule')
    .option('--json', 'print the approval rules as one JSON document; with --calls, the rules for calls')
    .addHelpText(
      'after',
      `
Rules for calls allow, deny or ask about what an agent does. You write them in
${RULES_FILE}. Approval rules are the operator's minimum for each kind of
action. They are in the file that MANDATE_CONFIG names.

Examples:
  mandate rules
  mandate rules --all
  mandate rules --calls --json
  MANDATE_CONFIG=mandate.yaml mandate rules`,
    )
    .action(printRules);
}

const TEST_HINT = "Test a call with: mandate judge 'COMMAND'";
const CALLS_HINT = 'Explain the built-in rules with: mandate rules --calls';

async function printRules({ all = false, calls = false, json = false }: RulesOptions): Promise<void> {
  const config = readConfig(process.env);
  const callRules = await listCallRules(config);
  const isBrief = !all && process.stdout.isTTY;
  const shown = isBrief ? callRules.slice(0, 1) : callRules;
  const others = summarizeOtherRules(callRules.slice(shown.length));
  const ofTeam = listTeamRules(config.dataFolder);
  if (calls) {
    const rest = others.length === 0 ? [] : [...others, 'Show all rules for calls with: mandate rules --calls --all'];
    return printAnswer(json, callRules, () => joinParts([formatCallRules(shown, true)], ofTeam, [TEST_HINT, ...rest]));
  }
  const approvalRules = await listApprovalRules(config);
  return printAnswer(json, approvalRules, () => {
    const files = formatCallRules(shown, false);
    if (!isBrief)
      return joinParts([files], ofTeam, [TEST_HINT, CALLS_HINT], [formatApprovalRules(approvalRules, config)]);
    const allHint = `Show ${others.length === 0 ? '' : 'the other rules and '}all approval rules with: mandate rules --all`;
    return joinParts(
      [files],
      ofTeam,
      [formatConfiguredRules(approvalRules)],
      [...others, allHint, CALLS_HINT, TEST_HINT],
    );
  });
}

/** Joins paragraphs, each of which is a list of lines. */
function joinParts(...parts: readonly (readonly string[])[]): string {
  return parts
    .map((lines) => lines.join('\n'))
    .filter((text) => text !== '')
    .join('\n\n');
}
