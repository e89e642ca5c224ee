import type { Command } from 'commander';
import { readConfig } from '../../config/config.ts';
import { loadConfiguredKinds } from '../../config/kinds.ts';
import { isFullyReversible, listKindNames } from '../../contract/dispatch/kinds.ts';
import { isToolSubject } from '../../contract/dispatch/subject.ts';
import {
  isRoutingUpdateWithoutRule,
  minimumRuleFor,
  approversText,
  requiredApproversText,
} from '../../policy/approval/approval-rules.ts';
import type { MinimumApprovalRule } from '../../policy/approval/approval-rules.ts';
import { printAnswer, printToStderr, formatTable } from '../output.ts';

interface RuleLine extends MinimumApprovalRule {
  /** Whether people are asked even if the stage has no approval. */
  readonly askedByDefault: boolean;
  readonly kind: string;
  readonly reversible: boolean;
}

// Not the name of a kind, but a row for irreversible actions of other programs.
const ANY_OTHER = '*';

export function addApprovalRulesCommand(program: Command): void {
  program
    .command('rules')
    .description('show the minimum approval rules for each kind of action')
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExample:\n  MANDATE_CONFIG=mandate.yaml mandate rules')
    .action(printApprovalRules);
}

async function printApprovalRules({ json = false }: { json?: boolean }): Promise<void> {
  const config = readConfig(process.env);
  await loadConfiguredKinds(config);
  const { approvalRules } = config;
  const actions = [
    ...listKindNames().map((kind) => ({ kind, reversible: isFullyReversible(kind) })),
    ...Object.keys(approvalRules)
      .filter(isToolSubject)
      .map((kind) => ({ kind, reversible: false })),
    { kind: ANY_OTHER, reversible: false },
  ];
  const lines: RuleLine[] = actions.map((action) => ({
    ...action,
    askedByDefault: isRoutingUpdateWithoutRule(approvalRules, action.kind),
    ...minimumRuleFor(approvalRules, action),
  }));
  printAnswer(json, lines, () => `${formatTable(HEAD, lines.map(ruleCells), '')}\n\n${WHO}`);
  if (!json && Object.keys(approvalRules).length === 0) {
    printToStderr(
      'No approval rules are configured, so the defaults are shown. Set approvals.rules in the file that MANDATE_CONFIG names.',
    );
  }
}

const HEAD = [
  'kind',
  'reversible',
  'approvers',
  'rejection',
  'time limit',
  'at half time',
  'reason',
  'approval: none',
  'onTimeout: approve',
  'always ask',
];

const WHO =
  'An agent can never approve its own action. Approvals by the person who requested the action count towards these rules only with "mandate dev" or MANDATE_TRUST_NAMESPACE=yes, where people may approve their own requests.';

function ruleCells({ kind, reversible, askedByDefault, ...rule }: RuleLine): string[] {
  return [
    kind === ANY_OTHER ? 'other irreversible actions' : kind,
    reversible ? 'yes' : 'no',
    rule.quorum === 0 ? 'as requested' : requiredApproversText(rule),
    rule.veto ? 'ends the request' : '-',
    rule.maxSeconds === Infinity ? '-' : `${rule.maxSeconds} s`,
    rule.atHalfTime.length === 0 ? '-' : approversText(rule.atHalfTime),
    rule.needsReason ? 'required' : '-',
    rule.allowNone ? 'allowed' : 'refused',
    rule.allowSilence ? 'allowed' : 'refused',
    askedByDefault ? 'yes' : rule.minConfidence === 0 ? '-' : `confidence below ${rule.minConfidence}`,
  ];
}
