import { digestOf } from '../contract/canonical.ts';
import type { ActionError } from '../contract/dispatch/error-cause.ts';
import { isFullyReversible } from '../contract/dispatch/kinds.ts';
import type { JsonObject } from '../contract/json.ts';
import { ACTIONS_OWNER } from '../contract/rules.ts';
import { mayHaveCode } from '../integrations/coding-judge/arguments.ts';
import { judgeOwnCall } from '../integrations/coding-judge/own-call.ts';
import { listFetchable } from '../judge/facts/source.ts';
import { toCodedReason } from '../judge/grounds.ts';
import type { LoadedRules, RuleSet } from '../judge/loaded-rules.ts';
import type { RuleLine } from '../judge/rule-line.ts';
import type { ClientToolCall } from '../judge/tool-names.ts';
import {
  nameFacts,
  listFacts,
  listShownFacts,
  listToolLines,
  hasRuleTitle,
  type ToolJudgement,
} from '../judge/tool-rules.ts';
import type { CallRecord } from '../policy/call/logged-call.ts';
import type { ActionRuling } from '../policy/dispatch/ruling.ts';
import type { Charge } from '../store/call/budgets.ts';
import type { Store } from '../store/open.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { ensureEndPunctuation } from '../values/plain-text.ts';
import type { ActionRules } from './action-rules.ts';

export interface ActionJudgement extends ToolJudgement {
  readonly verdict: ActionRuling['verdict'];
  readonly ruling: ActionRuling;
  readonly charges: readonly Charge[];
  readonly context?: JsonObject;
  /** What is stored beside the action, such as its facts. */
  readonly records: readonly CallRecord[];
}

interface ActionToJudge {
  readonly requestId: string;
  readonly kind: string;
  readonly input: JsonObject;
  readonly converted: JsonObject;
  readonly context: JsonObject | undefined;
}

/** Judges an action as a call to a tool with the name of its kind. */
export async function judgeAction(
  { requestId, kind: tool, input, converted, context }: ActionToJudge,
  loaded: LoadedRules,
  { budgets }: Pick<Store, 'budgets'>,
  actionRules: Pick<ActionRules, 'judgeServerTool'>,
): Promise<ActionJudgement> {
  const { rules, version: rulesVersion } = loaded;
  const [server = '', name] = tool.split('/');
  const fetchable = name === undefined ? undefined : listFetchable(rules.factSources, server);
  const call = { tool, input, context, fetchable };
  const { title, ...untitled } = judgeKind(call, loaded, actionRules);
  // A kind's summary says more than its name and an amount.
  const judged = title !== undefined && hasRuleTitle(call, rules) ? { ...untitled, title } : untitled;
  const { rule, line, lines, budget = [] } = judged;
  const verdict = judged.verdict === 'unmatched' ? 'ask' : judged.verdict;
  // Every action stores its lines, so those for SQL and commands are left out where it has none.
  const editLines = mayHaveCode(input) ? listLinesWithBuiltIn(tool, rules) : listToolLines(tool, rules);
  const ruling = {
    verdict,
    rule,
    converted,
    shownFacts: listShownFacts(call, rules),
    // Edits are checked by the rules under which the approvers were asked.
    rules: JSON.stringify({ ...rules, lines: editLines }),
    ...omitUndefined({ line, lines, rulesVersion, contextDigest: context && digestOf(context) }),
  };
  const charges = await budgets.toCharges(budget.map((use) => ({ ...use, project: ACTIONS_OWNER })));
  if (context === undefined) return { ...judged, verdict, ruling, charges, records: [] };

  const facts = {
    requestId,
    time: new Date().toISOString(),
    context,
    read: nameFacts(listFacts(rules, tool), context),
  };
  return { ...judged, verdict, ruling, charges, context, records: [{ facts }] };
}

/** Judges the input of any kind, without its budgets. */
export function judgeKind(
  call: ClientToolCall & { readonly input: JsonObject; readonly context?: JsonObject | undefined },
  loaded: LoadedRules,
  { judgeServerTool }: Pick<ActionRules, 'judgeServerTool'>,
): ToolJudgement {
  return judgeServerTool?.(call.tool, call.input, loaded, call.context) ?? judgeOwnCall(call, loaded);
}

function listLinesWithBuiltIn(tool: string, rules: RuleSet): RuleLine[] {
  const named = new Set(listToolLines(tool, rules));
  return rules.lines.filter((line) => line.kind !== 'tool' || named.has(line));
}

/** Returns whether a rule declares an action irreversible, although its kind isn't. */
export function isMadeIrreversible(kind: string, judged: ToolJudgement | undefined): boolean {
  return judged?.isIrreversible === true && isFullyReversible(kind);
}

export function toDenialError(judged: ToolJudgement): ActionError {
  return {
    error: `Denied by rule ${judged.rule}: ${ensureEndPunctuation(judged.because)}`,
    errorCause: { code: 'denied', denial: toCodedReason(judged) },
  };
}
