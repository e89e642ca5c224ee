import { digestOf } from '../contract/canonical.ts';
import type { ActionError } from '../contract/dispatch/error-cause.ts';
import { isFullyReversible } from '../contract/dispatch/kinds.ts';
import type { JsonObject } from '../contract/json.ts';
import { ACTIONS_OWNER } from '../contract/rules.ts';
import { listFetchable } from '../judge/facts/source.ts';
import { toCodedReason } from '../judge/grounds.ts';
import type { LoadedRules } from '../judge/loaded-rules.ts';
import {
  nameFacts,
  judgeTool,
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
  { judgeServerTool }: Pick<ActionRules, 'judgeServerTool'>,
): Promise<ActionJudgement> {
  const { rules, version: rulesVersion } = loaded;
  const [server = '', name] = tool.split('/');
  const fetchable = name === undefined ? undefined : listFetchable(rules.factSources, server);
  const call = { tool, input, context, fetchable };
  const { title, ...untitled } = judgeServerTool?.(tool, input, loaded, context) ?? judgeTool(call, loaded);
  // A kind's summary says more than its name and an amount.
  const judged = title !== undefined && hasRuleTitle(call, rules) ? { ...untitled, title } : untitled;
  const { rule, line, lines, budget = [] } = judged;
  const verdict = judged.verdict === 'unmatched' ? 'ask' : judged.verdict;
  const ruling = {
    verdict,
    rule,
    converted,
    shownFacts: listShownFacts(call, rules),
    // Edits are checked by the rules under which the approvers were asked.
    rules: JSON.stringify({ ...rules, lines: listToolLines(tool, rules) }),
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
