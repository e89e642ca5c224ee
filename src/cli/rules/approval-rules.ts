import type { Config } from '../../config/config.ts';
import { loadConfiguredKinds } from '../../config/kinds.ts';
import { isFullyReversible, listKindNames } from '../../contract/dispatch/kinds.ts';
import { isToolSubject } from '../../contract/dispatch/subject.ts';
import {
  isRoutingUpdateWithoutRule,
  minimumRuleFor,
  approversText,
  requiredApproversText,
  type MinimumApprovalRule,
} from '../../policy/approval/approval-rules.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { colors } from '../output.ts';
import { formatDuration } from '../times.ts';
import { wrapList, wrapText } from '../wrap-text.ts';

interface KindRule extends MinimumApprovalRule {
  /** Whether people are asked even if the stage has no approval. */
  readonly askedByDefault: boolean;
  readonly kind: string;
  readonly reversible: boolean;
}

// Not the name of a kind, but a row for irreversible actions of other programs.
const ANY_OTHER = '*';

const NO_RULES = 'These are the defaults. To change them, set approvals.rules in the file that MANDATE_CONFIG names.';
const WHO =
  'An agent can never approve its own action. You can only approve your own request with "mandate dev" or MANDATE_TRUST_NAMESPACE=yes.';
const RULED =
  'With "approval: rules", an "allow" rule overrides these defaults, but no approval rule that you have set.';
const HOOKS =
  "For a coding agent's own tools, such as tool:Bash, an approval rule only applies to calls that already need approval. For an MCP tool, it also applies to calls that the rules file allows, if they reach this server.";

/** Returns the minimum requirements for each kind of action, and for each tool that has its own. */
export async function listApprovalRules(config: Config): Promise<KindRule[]> {
  await loadConfiguredKinds(config);
  const { approvalRules } = config;
  const actions = [
    ...listKindNames().map((kind) => ({ kind, reversible: isFullyReversible(kind) })),
    ...Object.keys(approvalRules)
      .filter(isToolSubject)
      .map((kind) => ({ kind, reversible: false })),
    { kind: ANY_OTHER, reversible: false },
  ];
  return actions.map((action) => ({
    ...action,
    askedByDefault: isRoutingUpdateWithoutRule(approvalRules, action.kind),
    ...minimumRuleFor(approvalRules, action),
  }));
}

/** Formats the rules, with one entry for all kinds that have the same requirements. */
export function formatApprovalRules(rules: readonly KindRule[], { approvalRules, ruled }: Config): string {
  return [
    formatKinds(rules),
    '',
    wrapText('', Object.keys(approvalRules).length === 0 ? `${NO_RULES} ${WHO}` : WHO),
    ...(ruled.kinds.length > 0 ? [wrapText('', RULED)] : []),
    ...(Object.keys(approvalRules).some(isToolSubject) ? [wrapText('', HOOKS)] : []),
  ].join('\n');
}

/** Formats only the rules that the operator has set. Returns an empty text without any. */
export function formatConfiguredRules(rules: readonly KindRule[]): string {
  const configured = rules.filter(({ where }) => where.some((place) => !place.endsWith('(default)')));
  return configured.length === 0 ? '' : formatKinds(configured);
}

function formatKinds(rules: readonly KindRule[]): string {
  const kindsByText = new Map<string, string[]>();
  for (const rule of rules) {
    const text = listRequirements(rule).join('; ');
    const name = rule.kind === ANY_OTHER ? 'other irreversible actions' : rule.kind;
    kindsByText.set(text, [...(kindsByText.get(text) ?? []), name]);
  }
  return [
    colors.bold('Approval rules for actions'),
    ...[...kindsByText].flatMap(([text, kinds]) => [
      wrapList('  ', kinds.map(escapeControls)),
      wrapText('      ', escapeControls(text)),
    ]),
  ].join('\n');
}

function listRequirements(rule: KindRule): string[] {
  const { quorum, maxSeconds, atHalfTime, minConfidence } = rule;
  const minimum = quorum === 0 ? 'no minimum' : `${requiredApproversText(rule)} must approve`;
  return [
    rule.reversible ? 'reversible' : 'irreversible',
    rule.askedByDefault ? 'an operator must approve' : minimum,
    rule.needsReason && 'approvals need a reason',
    rule.veto && 'one rejection ends the request',
    maxSeconds !== Infinity && `deadline within ${formatDuration(maxSeconds * 1_000)}`,
    atHalfTime.length > 0 && `escalates to ${approversText(atHalfTime)} halfway to the deadline`,
    quorum > 0 && rule.allowNone && '"approval: none" is allowed',
    quorum > 0 && rule.allowSilence && '"onTimeout: approve" is allowed',
    minConfidence > 0 && `always needs approval below a confidence of ${minConfidence}`,
  ].filter((text) => text !== false);
}
