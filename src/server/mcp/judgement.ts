import { resolve, sep } from 'node:path';
import type { Tool } from '@modelcontextprotocol/client';
import type { JsonObject } from '../../contract/json.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { expandHome } from '../../files/home.ts';
import { findGuardrailFile } from '../../judge/detect/guardrails.ts';
import { createLocalContext, toPosixPath } from '../../judge/local-context.ts';
import { readSmallFile } from '../../judge/project.ts';
import { judgeCall } from '../../judge/rule-set.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { judgeTool } from '../../judge/tool-rules.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import type { Session } from './session.ts';

// Some servers declare every tool as reading.
const CHANGING_VERB =
  /\b(?:add|append|apply|approve|archive|cancel|charge|close|create|delete|deploy|destroy|drop|edit|erase|execute|grant|insert|install|invite|kill|merge|modify|move|pay|post|publish|purge|push|put|refund|remove|rename|reply|reset|restart|revoke|send|set|submit|terminate|transfer|truncate|update|upload|upsert|wipe|write)\b/;
// In `get_merge_request`, the other verb is a noun.
const READING_START =
  /^(?:get|list|search|read|find|describe|show|view|fetch|retrieve|count)\b(?!.*\b(?:and|or|then)\b)/;
const PATH_FIELD = /path|file|dir|folder|source|dest|target|^(?:to|from|src|dst)$/i;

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

/** Judges a call by the lines for tools, and by the built-in rules, because the hooks leave their questions to the gateway. */
export function judgeServerCall(
  server: McpServer,
  { name, input, isReading }: ToolUse & { readonly isReading: boolean },
  session: Session,
  loaded: LoadedRules,
): ToolJudgement {
  const byLine = judgeTool({ tool: `${server.name}/${name}`, input }, loaded);
  if (byLine.verdict === 'deny') return byLine;
  const guarded = 'command' in server.launch ? describeGuardedPath(input, isReading, session) : undefined;
  if (guarded !== undefined) return { verdict: 'deny', rule: 'change-guardrails', because: guarded, terms: {} };
  const context = createLocalContext(session.folder, true);
  const { verdict, rule, because, budget, isIrreversible } = judgeCall(
    { tool: `mcp__${server.name}__${name}`, input },
    context,
    loaded.rules,
  );
  const isStricter = verdict === 'deny' || (verdict === 'ask' && budget === undefined && byLine.verdict !== 'ask');
  if (isStricter) return { verdict, rule, because, terms: byLine.terms, ...(isIrreversible && { isIrreversible }) };
  if (byLine.verdict !== 'unmatched') return byLine;
  return isReading
    ? { ...byLine, verdict: 'allow', rule: 'reading-tool', because: 'the server declares that this tool only reads' }
    : {
        ...byLine,
        verdict: 'ask',
        rule: 'changing-tool',
        because: 'this tool may change something, and no rule allows it',
      };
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
