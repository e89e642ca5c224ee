import {
  findRulesFile,
  findToolRulesFile,
  loadCodingAgentRules,
  loadToolRules,
  RULES_FILE,
} from '../../config/agent-rules.ts';
import type { Config } from '../../config/config.ts';
import { findProjectFolder } from '../../judge/project.ts';
import { describeBudget, describeLine, toApprovers } from '../../judge/rule-line.ts';
import type { RuleLine } from '../../judge/rule-line.ts';
import { DEFAULT_RULES, describeRulesOff } from '../../judge/rule-set.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { RULES } from '../../judge/rules.ts';
import type { RuleName } from '../../judge/rules.ts';
import { approversText } from '../../policy/approval/approval-rules.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { colors } from '../output.ts';
import { formatDuration } from '../times.ts';
import { wrapList, wrapText } from '../wrap-text.ts';

/** `project` stands for coding agents and wrapped MCP servers, `tools` for agents with a key. */
type Scope = 'project' | 'tools';

/** The rules of one file, as they apply. */
interface CallRules {
  readonly appliesTo: readonly Scope[];
  readonly file: string | null;
  readonly mode: 'enforce' | 'shadow';
  readonly waitSeconds: number;
  readonly approvers: readonly string[];
  readonly mistakes: readonly string[];
  readonly note: string | undefined;
  readonly lines: readonly (RuleLine & { readonly builtIn: boolean })[];
}

/** Returns the rules of this project, and those for tools if a server started here would read another file. */
export function listCallRules(config: Config): CallRules[] {
  const project = findProjectFolder(process.cwd());
  const [file, toolFile] = [findRulesFile(project), findToolRulesFile(config)];
  const loaded = loadCodingAgentRules(project);
  if (file === toolFile) return [toCallRules(['project', 'tools'], file, loaded)];
  return [toCallRules(['project'], file, loaded), toCallRules(['tools'], toolFile, loadToolRules(config))];
}

function toCallRules(appliesTo: readonly Scope[], file: string | undefined, { rules, faults }: LoadedRules): CallRules {
  const isProject = appliesTo.includes('project');
  return {
    appliesTo,
    file: file ?? null,
    mode: isProject && rules.isShadow ? 'shadow' : 'enforce',
    waitSeconds: rules.waitSeconds,
    approvers: rules.approvers ?? [],
    mistakes: faults?.split('\n') ?? [],
    note: isProject ? describeRulesOff(rules) : undefined,
    lines: rules.lines
      .filter((line) => (isProject ? !isOverridden(line, rules.lines) : line.kind === 'tool'))
      .map((line) => ({ ...line, builtIn: DEFAULT_RULES.lines.includes(line) })),
  };
}

/** Returns whether an earlier line always decides instead of a built-in one. No line lifts `change-guardrails`. */
function isOverridden(line: RuleLine, lines: readonly RuleLine[]): boolean {
  const first = lines.find(({ kind, text, when }) => kind === line.kind && text === line.text && when === undefined);
  const isKept = line.text === 'change-guardrails' && first?.verdict === 'allow';
  return DEFAULT_RULES.lines.includes(line) && first !== line && !isKept;
}

/** Formats the rules in the order in which they decide. Without `isDetailed`, built-in rules are only named. */
export function formatCallRules(files: readonly CallRules[], isDetailed: boolean): string {
  const hint = `Test a call with: mandate judge 'COMMAND'${isDetailed ? '' : '\nExplain the built-in rules with: mandate rules --calls'}`;
  return [...files.map((each) => formatFile(each, isDetailed)), hint].join('\n\n');
}

const TITLES = { project: 'calls of coding agents and MCP servers', tools: 'tools of your own agents' } as const;
const UNMATCHED = {
  project: [
    ['allow', 'calls of coding agents, and wrapped MCP tools that only read'],
    ['ask', 'other wrapped MCP tools'],
  ],
  tools: [['ask', 'tools of your own agents']],
} as const;
const WITH_MISTAKES = {
  project: 'coding agents have only the built-in rules, and wrapped MCP servers run no tool',
  tools: 'the tools of your own agents are denied',
} as const;

function formatFile(
  { appliesTo, file, mode, approvers, mistakes, note, lines }: CallRules,
  isDetailed: boolean,
): string {
  const title = appliesTo.length === 1 ? TITLES[appliesTo[0] ?? 'project'] : 'calls';
  const source = file === null ? `no ${RULES_FILE} here; create one with: mandate init` : escapeControls(file);
  const [own, builtIn] = [lines.filter((line) => !line.builtIn), lines.filter((line) => line.builtIn)];
  const unmatched = appliesTo.flatMap((scope) =>
    UNMATCHED[scope].map(([verdict, text]) => formatLabel(verdict) + text),
  );
  const notes = [
    mistakes.length === 0
      ? 'The first matching line decides.'
      : `Until you correct the file, ${appliesTo.map((scope) => WITH_MISTAKES[scope]).join('; ')}.`,
    mode === 'shadow' && 'The mode is shadow: the calls of coding agents are recorded, and none is stopped.',
    approvers.length > 0 && `Unless a line names others, the approvers are ${approversText(toApprovers(approvers))}.`,
    note,
  ];
  return [
    `${colors.bold(`Rules for ${title}`)}: ${source}`,
    ...mistakes.map((text) => `  ${colors.red('mistake')}  ${escapeControls(text)}`),
    ...own.flatMap(formatLine),
    ...(builtIn.length === 0 ? [] : ['Built-in rules']),
    ...(isDetailed ? builtIn.flatMap(formatLine) : listNames(builtIn)),
    ...(mistakes.length === 0 ? ['Without a matching line', ...unmatched] : []),
    '',
    ...notes.filter((text) => typeof text === 'string').map((text) => wrapText('', escapeControls(text))),
  ].join('\n');
}

function formatLine(line: RuleLine): string[] {
  const { verdict, kind, text, because, budget, terms = {} } = line;
  const details = [
    budget && `budget: ${describeBudget(budget)}`,
    (terms.approvers ?? terms.quorum) &&
      `approvers: ${terms.quorum ?? 1} of ${terms.approvers ? approversText(terms.approvers) : 'the default'}`,
    terms.timeoutSeconds && `deadline: ${formatDuration(terms.timeoutSeconds * 1_000)}`,
    terms.editable && `editable: ${terms.editable.join(', ')}`,
    line.isIrreversible === true && 'irreversible',
    because ?? (kind === 'rule' && verdict !== 'allow' && RULES[text as RuleName].because),
  ].filter((detail) => typeof detail === 'string');
  return [
    `${formatLabel(verdict)}${kind === 'rule' ? '' : `${kind}: `}${escapeControls(describeLine(line))}`,
    ...(details.length === 0 ? [] : [colors.dim(wrapText(' '.repeat(11), escapeControls(details.join('; '))))]),
  ];
}

function listNames(lines: readonly RuleLine[]): string[] {
  return [...new Set(lines.map(({ verdict }) => verdict))].map((verdict) => {
    const names = lines.filter((line) => line.verdict === verdict).map(({ text }) => text);
    return wrapList(formatLabel(verdict), names);
  });
}

function formatLabel(verdict: RuleLine['verdict']): string {
  return `  ${verdict.padEnd(7)}`;
}
