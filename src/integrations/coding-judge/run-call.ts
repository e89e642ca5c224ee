import type { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import type { RunTool } from '../../contract/rules.ts';
import type { Context } from '../../judge/context.ts';
import { explainUnreadableFact, findUnreadableFact, planFacts } from '../../judge/facts/plan.ts';
import { listFetchable } from '../../judge/facts/source.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { judgeTool, type ToolJudgement } from '../../judge/tool-rules.ts';
import { createLocalContext } from './local-context.ts';
import { judgeServerCall, selectFacts } from './server-call.ts';
import { showsChange } from './visible-change.ts';

type GetContext = () => Context;

/** Judges a call as the relay does, by the user's rules and the built-in ones. A read that no rule matches is allowed. */
export function judgeRunTool(
  tool: ServerTool,
  input: JsonObject,
  loaded: LoadedRules,
  getContext: GetContext = () => createLocalContext(tool.folder, true),
  context?: JsonObject,
): ToolJudgement {
  const judged = judgeServerCall(tool, { given: input, input, context }, loaded, getContext);
  // A read has no claim and may be repeated, so not even a rule can allow it to change something.
  if (tool.isReading && judged.verdict !== 'deny' && showsChange(tool, input)) {
    const because = 'this tool is listed under "read", but the call would change something, which takes an action';
    return { verdict: 'deny', rule: 'changing-tool', because, terms: {} };
  }
  const values = { input, ...selectFacts(context, listFetchable(loaded.rules.factSources, tool.server)) };
  if (judged.rule === 'reading-tool')
    return { ...judged, because: 'the configuration lists this tool under "read", and no rule matches' };
  // For a run, an action that no rule matches is like that of any other kind.
  return judged.rule === 'changing-tool'
    ? judgeTool({ tool: `${tool.server}/${tool.name}`, ...values }, loaded)
    : judged;
}

/** For trials and tests. A run refuses a read that would need an approval or a budget, so that's a denial here. */
export function predictRunTool(
  tool: RunTool,
  input: JsonObject,
  loaded: LoadedRules,
  getContext?: GetContext,
  context: JsonObject = {},
): ToolJudgement {
  const plan = planFacts(loaded, tool.server, tool.name);
  const unreadable = plan && findUnreadableFact(plan, tool.reads);
  if (unreadable !== undefined)
    return { verdict: 'deny', rule: 'context', because: explainUnreadableFact(unreadable, tool.server), terms: {} };

  const judged = judgeRunTool(tool, input, loaded, getContext, plan && context);
  const { verdict, rule, line, budget = [] } = judged;
  if (!tool.isReading || verdict === 'deny' || (verdict === 'allow' && budget.length === 0)) return judged;
  const cause =
    budget.length === 0 ? "needs an approval, which a read can't get" : 'has a budget, which only counts actions';
  const because = `the rule ${cause}; list the tool under "actions" instead of "read", or change the rule`;
  return { verdict: 'deny', rule, because, terms: {}, ...(line !== undefined && { line }) };
}
