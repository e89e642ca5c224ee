import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { JsonObject } from '../../../contract/json.ts';
import { REQUEST_APPROVAL, type ServerTool } from '../../../contract/mcp.ts';
import type { Warning } from '../../../contract/warning.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import type { Context } from '../../../judge/context.ts';
import { createLocalContext, findProjectFolder } from '../../coding-judge/local-context.ts';
import { isPlainMcpCall } from '../../coding-judge/mcp.ts';
import { toOverlay } from '../../../judge/default-rules.ts';
import type { LoadedRules } from '../../../judge/loaded-rules.ts';
import { readsTime } from '../../coding-judge/rule-set.ts';
import { judgeServerCall } from '../../coding-judge/server-call.ts';
import { judgeTool } from '../../../judge/tool-rules.ts';
import type { Entrance } from '../call.ts';
import type { CallDeps } from '../deps.ts';
import { citeFacts, combineRulings, toRuling, type Ruling } from '../ruling.ts';

/** The folder and the rules of an MCP session. */
export interface McpRules {
  readonly folder: string;
  readonly loadRules: () => Promise<LoadedRules>;
  /** Returns rules that an operator has applied. They can only make a verdict stricter. */
  readonly loadAppliedRules?: () => Promise<LoadedRules | undefined>;
  /** Default: the files and the branch of the folder. */
  readonly createContext?: () => Context;
}

/** The facts of a call, apart for each rules file, so that a project cannot redefine those of applied rules. */
export interface ServerFacts {
  readonly own?: JsonObject | undefined;
  readonly applied?: JsonObject | undefined;
}

export type GetFacts = (input: JsonObject, own: LoadedRules, applied: LoadedRules | undefined) => ServerFacts;

interface ServerToolOptions {
  /** Forces a question, and is shown to approvers. */
  readonly concern?: Warning | undefined;
  readonly getFacts?: GetFacts;
}

export const APPROVAL_TOOL = `mandate/${REQUEST_APPROVAL.name}`;

// The judge names these if no line and no built-in rule matches.
const DEFAULTS = ['reading-tool', 'changing-tool'];

const CONTEXTS = new WeakMap<McpRules, Context>();
const PROJECTS = new WeakMap<McpRules, string>();

/** Returns the entrance of a wrapped server's tool. */
export function createServerToolEntrance(
  session: McpRules,
  tool: ServerTool,
  given: JsonObject,
  { concern, getFacts = () => ({}) }: ServerToolOptions = {},
): Entrance {
  const [judgeOwn, judgeApplied] = [
    createJudge(session, tool, given, session.folder),
    createJudge(session, tool, given, ''),
  ];
  return {
    async judge(input) {
      const [ofProject, ofOperator] = [await session.loadRules(), await session.loadAppliedRules?.()];
      const facts = getFacts(input, ofProject, ofOperator);
      const own = judgeOwn({ input, context: facts.own }, ofProject);
      const applied = ofOperator && judgeApplied({ input, context: facts.applied }, ofOperator);
      const isSilent = applied === undefined || (applied.line === undefined && DEFAULTS.includes(applied.rule));
      const followsApplied = session.loadAppliedRules !== undefined || undefined;
      const ruling = isSilent ? own : combineRulings(own, applied);
      // Whichever file a request cites, its approval rests on the shown facts of both.
      const shown = [...new Set([...(own.shownFacts ?? []), ...(applied?.shownFacts ?? [])])];
      return {
        ...ruling,
        concerns: concern && [concern],
        followsApplied,
        ...(shown.length > 0 && { shownFacts: shown }),
      };
    },
    describe: () => ({ folder: session.folder, question: { context: { project: nameProject(session) } } }),
    isDecidedFor: () => true,
    offersSession: true,
    awaitsSettlement: true,
  };
}

/** Returns the options for a call whose facts are already known, as those of a recorded call are. */
export function withKnownFacts(context: JsonObject | undefined): ServerToolOptions {
  return { getFacts: () => ({ own: context, applied: context }) };
}

/** Returns the rules that restrict a key's calls of a project's server: applied ones, or those of the key's own project. */
export async function loadRestrictingRules(
  agent: string,
  ofProject: LoadedRules,
  { loadRules, loadAppliedRules }: Pick<CallDeps, 'loadRules' | 'loadAppliedRules'>,
): Promise<LoadedRules | undefined> {
  const applied = await loadAppliedRules?.(agent);
  if (applied !== undefined) return toOverlay(applied);
  const own = await loadRules?.(agent);
  const isSame = own?.version === ofProject.version && own?.faults === ofProject.faults;
  return own === undefined || own.isMissing || isSame ? undefined : toOverlay(own);
}

/** Returns the entrance of Mandate's own tool, with which an agent asks about something that it does itself. */
export function createApprovalToolEntrance(session: McpRules, title: string): Entrance {
  return {
    async judge(input) {
      const loaded = await session.loadRules();
      const source = { loaded, folder: session.folder };
      const byLine = judgeTool({ tool: APPROVAL_TOOL, input }, loaded);
      // A line can choose the approvers, but cannot approve in their place.
      if (byLine.verdict === 'ask' || byLine.verdict === 'deny') return toRuling(byLine, source);
      const because = 'the agent asks for an approval';
      const asked = omitUndefined({ isIrreversible: byLine.isIrreversible, title: byLine.title });
      return toRuling({ verdict: 'ask', rule: REQUEST_APPROVAL.name, because, terms: byLine.terms, ...asked }, source);
    },
    describe: () => ({ folder: session.folder, question: { title, context: { project: nameProject(session) } } }),
    isDecidedFor: () => true,
  };
}

function nameProject(session: McpRules): string {
  const project = PROJECTS.get(session) ?? basename(findProjectFolder(session.folder));
  PROJECTS.set(session, project);
  return project;
}

interface Values {
  readonly input: JsonObject;
  readonly context: JsonObject | undefined;
}

function createJudge(
  session: McpRules,
  serverTool: ServerTool,
  given: JsonObject,
  folder: string,
): (values: Values, loaded: LoadedRules) => Ruling {
  // A waiting call is judged twice a second, and reading a command can take as long.
  let last: { loaded: LoadedRules; values: Values; ruling: Ruling } | undefined;
  const getContext = (tool: string, input: JsonObject): Context => {
    // Only commands depend on the branch, which is all of a session's context that changes.
    const known = isPlainMcpCall(tool, input) ? CONTEXTS.get(session) : undefined;
    const context = known ?? session.createContext?.() ?? createLocalContext(session.folder, true);
    CONTEXTS.set(session, context);
    return context;
  };
  return (values, loaded) => {
    const isSame = last?.loaded.rules === loaded.rules && last.loaded.faults === loaded.faults;
    if (last === undefined || !isSame || readsTime(loaded.rules) || !isDeepStrictEqual(last.values, values)) {
      const judgement = judgeServerCall(serverTool, { given, ...values }, loaded, getContext);
      const call = { tool: `${serverTool.server}/${serverTool.name}`, ...values };
      const ruling = { ...toRuling(judgement, { loaded, folder }, serverTool), ...citeFacts(call, loaded.rules) };
      last = { loaded, values, ruling };
    }
    return last.ruling;
  };
}
