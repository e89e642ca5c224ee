import type { Context } from '../../../judge/context.ts';
import { needsFetchedFacts, readsFetchedFact } from '../../../judge/facts/source.ts';
import { extendReason, toCodedReason } from '../../../judge/grounds.ts';
import type { JudgedCommand } from '../judge.ts';
import { isMcpTool, type ClientToolCall } from '../../../judge/tool-names.ts';
import { completeTerms } from '../../../judge/terms.ts';
import type { RuleSet } from '../../../judge/loaded-rules.ts';
import { judgeCall, type Judgement } from '../rule-set.ts';

/** The comment with which an agent requests an approval for a denied call: `# ask: REASON`. */
const ASKS = /\s#\s*ask:\s*(\S[^\n]*)$/;

const NOT_WRAPPED =
  '; Mandate fetches facts only from a server that a person has wrapped with "mandate mcp wrap". Tell the user to run "mandate rules" for the steps on this machine';

export interface RuleDecision extends Judgement {
  /** The agent's reason for requesting a denied call. */
  readonly reason?: string;
  /** Set if the lines of an MCP tool read fetched facts. If its server is wrapped, the relay decides instead. */
  readonly needsRelay?: true;
}

/**
 * Judges a call of an agent. A denied call with the comment `# ask: REASON` needs an approval instead. In shadow mode,
 * every call is allowed.
 */
export function decideCall(
  call: ClientToolCall,
  context: Context,
  rules: RuleSet,
  commands?: readonly JudgedCommand[],
): RuleDecision {
  const judgement = noteFetchedFacts(judgeCall(call, context, rules, commands), call, rules);
  if (rules.isShadow) return { verdict: 'allow', rule: judgement.rule, ...toCodedReason(judgement) };
  const [, reason] = ASKS.exec(findCommand(call)?.trimEnd() ?? '') ?? [];
  const isRequested = judgement.verdict === 'deny' && judgement.isFinal !== true && reason !== undefined;
  const decision: RuleDecision = isRequested ? { ...judgement, verdict: 'ask', reason } : judgement;
  // An approval rule can make an allowed call of an MCP tool ask.
  const mayAsk = decision.verdict === 'ask' || (decision.verdict === 'allow' && isMcpTool(call.tool));
  return mayAsk && rules.approvers !== undefined
    ? { ...decision, terms: completeTerms(decision.terms, rules.approvers) }
    : decision;
}

/** A hook has no connection to a server, so a restriction that reads a fetched fact applies. */
function noteFetchedFacts(judgement: Judgement, { tool }: ClientToolCall, rules: RuleSet): RuleDecision {
  if (judgement.verdict === 'allow' || !isMcpTool(tool) || !needsFetchedFacts(tool, rules)) return judgement;
  const cited = rules.lines.find(({ line }) => line !== undefined && line === judgement.line);
  if (cited === undefined || !readsFetchedFact(cited, rules.factSources)) return { ...judgement, needsRelay: true };
  return { ...judgement, ...extendReason(judgement, (reason) => reason + NOT_WRAPPED), needsRelay: true };
}

/** Returns the text that explains a denied call to the model, with a note about the rules if there is one. */
export function explainDenial(
  { rule, because, instead, isFinal }: Judgement,
  call: ClientToolCall,
  note?: string,
): string {
  const lines = [`Denied by rule ${rule}: ${because}.`];
  if (instead !== undefined) lines.push(`Instead: ${instead}`);
  const request = isFinal ? undefined : explainRequest(call);
  return [...lines, request, note].filter((line) => line !== undefined).join('\n');
}

function explainRequest(call: ClientToolCall): string | undefined {
  if (findCommand(call) !== undefined && !call.tool.endsWith('patch'))
    return 'If you need exactly this command, repeat it with " # ask: REASON" at the end, and a person decides.';
  return isMcpTool(call.tool)
    ? undefined
    : 'If you need exactly this, do it with a shell command that ends in " # ask: REASON".';
}

function findCommand({ input }: ClientToolCall): string | undefined {
  const command = input['command'] ?? input['cmd'];
  return typeof command === 'string' ? command : undefined;
}
