import { resolve, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Tool } from '@modelcontextprotocol/client';
import type { JsonObject } from '../../contract/json.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { expandHome } from '../../files/home.ts';
import { findGuardrailFile } from '../../judge/detect/guardrails.ts';
import { createLocalContext, toPosixPath } from '../../judge/local-context.ts';
import { readSmallFile } from '../../judge/project.ts';
import { completeTerms, mergeTerms, namesPeople } from '../../judge/rule-line.ts';
import type { LineTerms } from '../../judge/rule-line.ts';
import { judgeCall } from '../../judge/rule-set.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { judgeTool, satisfies } from '../../judge/tool-rules.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import type { Session } from './session.ts';
import type { Context } from '../../judge/context.ts';
import { isPlainMcpCall } from '../../judge/mcp.ts';

// Some servers declare every tool as reading.
const CHANGING_VERB =
  /\b(?:add|append|apply|approve|archive|cancel|charge|close|create|delete|deploy|destroy|drop|edit|erase|execute|grant|insert|install|invite|kill|merge|modify|move|pay|post|publish|purge|push|put|refund|remove|rename|reply|reset|restart|revoke|send|set|submit|terminate|transfer|truncate|update|upload|upsert|wipe|write)\b/;
// In `get_merge_request`, the other verb is a noun.
const READING_START =
  /^(?:get|list|search|read|find|describe|show|view|fetch|retrieve|count)\b(?!.*\b(?:and|or|then)\b)/;
const PATH_FIELD = /path|file|dir|folder|source|dest|target|^(?:to|from|src|dst)$/i;

const CONTEXTS = new WeakMap<Session, Context>();

export interface ToolUse {
  readonly name: string;
  readonly input: JsonObject;
}

/** Returns whether a tool only reads, by its server's declaration and by its name. */
export function isReadingTool({ name, annotations }: Tool): boolean {
  const words = name
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replaceAll(/[^a-z]+/g, ' ');
  return annotations?.readOnlyHint === true && (READING_START.test(words) || !CHANGING_VERB.test(words));
}

type ServerCall = ToolUse & { readonly isReading: boolean };

/** Returns a function that judges a call, or its edited form, by the rules as they are then. */
export function createJudge(
  server: McpServer,
  call: ServerCall,
  session: Session,
): (input: JsonObject) => ToolJudgement {
  // A waiting call is judged twice a second, and reading a command can take as long.
  let last: { loaded: LoadedRules; input: JsonObject; judgement: ToolJudgement } | undefined;
  const judge = (input: JsonObject, loaded: LoadedRules): ToolJudgement => {
    const after = judgeServerCall(server, { ...call, input }, session, loaded);
    if (after.verdict !== 'ask' || isDeepStrictEqual(input, call.input)) return after;
    if (satisfies(judgeServerCall(server, call, session, loaded).terms, after.terms)) return after;
    return { ...after, verdict: 'deny', because: 'the edited arguments need other approvers or more approvals' };
  };
  return (input) => {
    const loaded = session.loadRules();
    const isSame = last?.loaded.rules === loaded.rules && last.loaded.faults === loaded.faults;
    if (last === undefined || !isSame || !isDeepStrictEqual(last.input, input))
      last = { loaded, input, judgement: judge(input, loaded) };
    return last.judgement;
  };
}

/** Judges a call by the lines for tools, and by the built-in rules, because the hooks leave their questions to the gateway. */
function judgeServerCall(
  server: McpServer,
  { name, input, isReading }: ServerCall,
  session: Session,
  loaded: LoadedRules,
): ToolJudgement {
  const { approvers, ...rules } = loaded.rules;
  const byLine = judgeTool({ tool: `${server.name}/${name}`, input }, { ...loaded, rules });
  if (byLine.verdict === 'deny') return byLine;
  const guarded = 'command' in server.launch ? describeGuardedPath(input, isReading, session) : undefined;
  if (guarded !== undefined) return { verdict: 'deny', rule: 'change-guardrails', because: guarded, terms: {} };
  const tool = `mcp__${server.name}__${name}`;
  // Only commands depend on the branch, which is all of a session's context that changes.
  const context = (isPlainMcpCall(tool, input) && CONTEXTS.get(session)) || createLocalContext(session.folder, true);
  CONTEXTS.set(session, context);
  const byRule = judgeCall({ tool, input }, context, loaded.rules);
  const { verdict, rule, because, budget, isIrreversible } = byRule;
  if (verdict !== 'deny' && isConflict(byRule.terms ?? {}, byLine.terms)) {
    const conflict = `the call also falls under rule ${byLine.rule}, and each has its own approvers`;
    return { verdict: 'deny', rule, because: conflict, terms: {} };
  }
  const terms = completeTerms(mergeTerms(byRule.terms, byLine.terms), approvers);
  const isStricter = verdict === 'deny' || (verdict === 'ask' && budget === undefined && byLine.verdict !== 'ask');
  if (isStricter) return { verdict, rule, because, terms, ...(isIrreversible && { isIrreversible }) };
  if (byLine.verdict !== 'unmatched') return { ...byLine, terms };
  return isReading
    ? { verdict: 'allow', rule: 'reading-tool', because: 'the server declares that this tool only reads', terms }
    : {
        verdict: 'ask',
        rule: 'changing-tool',
        because: 'this tool may change something, and no rule allows it',
        terms,
      };
}

function isConflict(a: LineTerms, b: LineTerms): boolean {
  return namesPeople(a) && namesPeople(b) && !(satisfies(a, b) && satisfies(b, a));
}

/** Returns why a call must not touch one of its paths. No line allows this, or an agent could change its own rules. */
function describeGuardedPath(input: JsonObject, isReading: boolean, { folder, gateway }: Session): string | undefined {
  const given = Object.entries(input).flatMap(([field, value]) => (PATH_FIELD.test(field) ? [value].flat() : []));
  for (const path of given.flatMap((each) => (typeof each === 'string' ? [resolve(folder, expandHome(each))] : []))) {
    const isInside = (parent: string): boolean =>
      `${path}${sep}`.startsWith(`${resolve(gateway.dataFolder, parent)}${sep}`);
    if (isInside('.') && !isInside('workspaces')) return "the call names Mandate's data folder, which has credentials";
    const guardrail = isReading ? undefined : findGuardrailFile(toPosixPath(path), { readFile: readSmallFile });
    if (guardrail !== undefined) return `the call ${guardrail.what}`;
  }
  return undefined;
}
