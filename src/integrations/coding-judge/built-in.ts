import type { Context } from '../../judge/context.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { combineTerms } from '../../judge/terms.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { judgeTool, type ToolJudgement } from '../../judge/tool-rules.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { JudgedCommand } from './judge.ts';
import { judgeCall } from './rule-set.ts';

/** A call as a hook would get it, and what it would run if that is already known. */
interface HookView {
  readonly call: ClientToolCall;
  readonly context: Context;
  readonly commands?: readonly JudgedCommand[];
}

/**
 * Judges a call by the lines that name its tool, and by what a hook says about it: the built-in rules, and the lines
 * for commands and files. Those only restrict, so a call that no line names stays `unmatched` unless they do.
 */
export function judgeWithBuiltIn(named: ClientToolCall, loaded: LoadedRules, view: HookView): ToolJudgement {
  const { approvers, ...rules } = loaded.rules;
  const byLine = judgeTool(named, { ...loaded, rules });
  if (byLine.verdict === 'deny') return byLine;

  const byRule = judgeCall(view.call, view.context, loaded.rules, view.commands);
  const { verdict, rule, line, lines, because, grounds, budget } = byRule;
  const terms = combineTerms([byRule.terms ?? byLine.terms, byLine.terms], approvers);
  const isStricter = verdict === 'deny' || (verdict === 'ask' && budget === undefined && byLine.verdict !== 'ask');
  if (!isStricter) return { ...byLine, terms };

  const isIrreversible = byRule.isIrreversible ?? (byLine.isIrreversible || undefined);
  const marks = omitUndefined({ grounds, line, lines, title: byLine.title, isIrreversible });
  return { verdict, rule, because, terms, ...marks };
}
