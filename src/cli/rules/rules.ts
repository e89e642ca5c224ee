import type { Command } from 'commander';
import { RULES_FILE } from '../../rules/file.ts';
import { readConfig } from '../../config/config.ts';
import { printAnswer } from '../output.ts';
import { formatApprovalRules, listApprovalRules } from './approval-rules.ts';
import { formatCallRules, listCallRules } from './call-rules.ts';

interface RulesOptions {
  readonly calls?: boolean;
  readonly json?: boolean;
}

export function addRulesCommand(program: Command): void {
  program
    .command('rules')
    .description('show all rules that apply in this folder')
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
  mandate rules --calls --json
  MANDATE_CONFIG=mandate.yaml mandate rules`,
    )
    .action(printRules);
}

async function printRules({ calls = false, json = false }: RulesOptions): Promise<void> {
  const config = readConfig(process.env);
  const callRules = await listCallRules(config);
  if (calls) return printAnswer(json, callRules, () => formatCallRules(callRules, true));
  const approvalRules = await listApprovalRules(config);
  return printAnswer(json, approvalRules, () =>
    [formatCallRules(callRules, false), formatApprovalRules(approvalRules, config)].join('\n\n'),
  );
}
