import { isDeepStrictEqual } from 'node:util';
import type { Tool } from '@modelcontextprotocol/client';
import type { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import type { Context } from '../../judge/context.ts';
import { createLocalContext } from '../../judge/local-context.ts';
import { isPlainMcpCall } from '../../judge/mcp.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { judgeServerCall } from '../../judge/server-call.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import type { Session } from './session.ts';

// Some servers declare every tool as reading.
const CHANGING_VERB =
  /\b(?:add|append|apply|approve|archive|cancel|charge|close|create|delete|deploy|destroy|drop|edit|erase|execute|grant|insert|install|invite|kill|merge|modify|move|pay|post|publish|purge|push|put|refund|remove|rename|reply|reset|restart|revoke|send|set|submit|terminate|transfer|truncate|update|upload|upsert|wipe|write)\b/;
// In `get_merge_request`, the other verb is a noun.
const READING_START =
  /^(?:get|list|search|read|find|describe|show|view|fetch|retrieve|count)\b(?!.*\b(?:and|or|then)\b)/;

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

/** Returns a function that judges a call, or its edited form, by the rules as they are then. */
export function createJudge(
  serverTool: ServerTool,
  given: JsonObject,
  session: Session,
): (input: JsonObject) => ToolJudgement {
  // A waiting call is judged twice a second, and reading a command can take as long.
  let last: { loaded: LoadedRules; input: JsonObject; judgement: ToolJudgement } | undefined;
  const getContext = (tool: string, input: JsonObject): Context => {
    // Only commands depend on the branch, which is all of a session's context that changes.
    const context = (isPlainMcpCall(tool, input) && CONTEXTS.get(session)) || createLocalContext(session.folder, true);
    CONTEXTS.set(session, context);
    return context;
  };
  return (input) => {
    const loaded = session.loadRules();
    const isSame = last?.loaded.rules === loaded.rules && last.loaded.faults === loaded.faults;
    if (last === undefined || !isSame || !isDeepStrictEqual(last.input, input))
      last = { loaded, input, judgement: judgeServerCall(serverTool, { given, input }, loaded, getContext) };
    return last.judgement;
  };
}
