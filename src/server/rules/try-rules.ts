import { dirname } from 'node:path';
import { MAX_CALL_BYTES } from '../../contract/call/call.ts';
import type { LocalTrialQuery } from '../../contract/call/trial.ts';
import { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import { NO_KINDS } from '../../contract/rules.ts';
import { InvalidJson, parseStrictJsonInput } from '../../contract/strict-json.ts';
import { explainCall, formatLineNotes } from '../../integrations/coding-judge/explain.ts';
import { listFetchable } from '../../judge/facts/source.ts';
import { judgeCall, judgeInTime, weighParts } from '../../integrations/coding-judge/rule-set.ts';
import { toCodedReason } from '../../judge/grounds.ts';
import type { Permission } from '../../judge/rules.ts';
import { explainOwnCall, judgeOwnCall } from '../../integrations/coding-judge/own-call.ts';
import { predictRunTool } from '../../integrations/coding-judge/run-call.ts';
import { judgeServerCall, selectFacts } from '../../integrations/coding-judge/server-call.ts';
import { weighTool, type ToolJudgement } from '../../judge/tool-rules.ts';
import { explainSkippedRules } from '../../judge/skipped-rules.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { createTrialReader } from '../../kinds/trial-input.ts';
import { isForCodingAgents, type ShownRules } from './rule-sets.ts';
import { createPlace, findServerTool } from './try-coding-call.ts';
import type { TrialScene } from './trial-scene.ts';

/** The fields of the form, as typed. */
export type TrialCall = Readonly<
  Record<'tool' | 'input' | 'facts', string> & Partial<Record<'agent' | 'session' | 'key', string>>
>;

export interface TrialVerdict extends Pick<ToolJudgement, 'rule' | 'line' | 'because' | 'grounds'> {
  readonly verdict: Permission;
  /** Whether the call is only allowed while a budget lasts. */
  readonly hasBudget: boolean;
  /** What became of each matching line, if there are several. */
  readonly notes?: readonly string[];
  /** The `allow` rules whose conditions couldn't be evaluated. */
  readonly errors?: readonly string[];
  /** Set if the text was judged as a shell command, although it looks like a tool. */
  readonly isAmbiguous?: boolean;
  /** The call that the fields stand for. */
  readonly query: LocalTrialQuery;
}

export interface TrialProblem {
  readonly field: keyof TrialCall;
  readonly problem: string;
}

/** Reads the form, and explains what the rules alone say about its call. */
export function tryRules(
  shown: ShownRules,
  trial: TrialCall,
  reach: Pick<TrialScene, 'mayReadFiles' | 'agentCalls'>,
): TrialVerdict | TrialProblem {
  const tool = trial.tool.trim();
  const [input, context] = [parseField(trial.input, 'arguments'), parseField(trial.facts, 'facts')];
  if (tool === '') return { field: 'tool', problem: 'Enter the call that you want to try.' };
  if (typeof input === 'string') return { field: 'input', problem: input };
  if (typeof context === 'string') return { field: 'facts', problem: context };
  const { sort, id, source, loaded, kinds } = shown;
  if (kinds?.ruled.includes(tool) === false)
    return { field: 'tool', problem: `These rules only govern ${kinds.ruled.join(', ')}.` };
  if (!isForCodingAgents(sort)) {
    const read = createTrialReader(kinds ?? NO_KINDS)(tool, input ?? {});
    const { runTool } = read;
    const facts = runTool
      ? selectFacts(context ?? {}, listFetchable(loaded.rules.factSources, runTool.server))
      : { context };
    const [call, faults] = [{ tool, input: read.input, ...facts }, source?.faults ?? undefined];
    const verdict = toVerdict(
      runTool
        ? predictRunTool(runTool, read.input, { ...loaded, faults }, () => createPlace(runTool.folder, reach), context)
        : judgeOwnCall(call, { ...loaded, faults }),
    );
    const query = { via: sort === 'agent' ? 'key' : 'run', tool, input: input ?? {}, context } as const;
    if (faults !== undefined) return { ...verdict, query };
    const errors = explainSkippedRules(loaded.rules, (each, evaluate) => weighTool(call, each, evaluate));
    const notes = formatLineNotes(explainOwnCall(call, loaded.rules));
    return { ...verdict, query, notes: read.caveat === undefined ? notes : [...notes, read.caveat], errors };
  }
  const folder = sort === 'project' ? dirname(id) : '/project';
  const place = createPlace(folder, reach);
  const explain = (call: ClientToolCall): Pick<TrialVerdict, 'notes' | 'errors'> => {
    const commands = judgeInTime(call, place);
    return {
      notes: formatLineNotes(explainCall(call, place, loaded.rules, commands)),
      errors: explainSkippedRules(loaded.rules, (each, evaluate) => weighParts(call, place, each, commands, evaluate)),
    };
  };
  const judgeOfServer = (serverTool: ServerTool, given: JsonObject): TrialVerdict => {
    const fetchable = context && listFetchable(loaded.rules.factSources, serverTool.server);
    const call = { tool: `mcp__${serverTool.server}__${serverTool.name}`, input: given, context, fetchable };
    const judged = judgeServerCall(serverTool, { given, input: given, context }, loaded, () => place);
    return { ...toVerdict(judged), ...explain(call), query: { via: 'mcp', tool, input: given, context, folder } };
  };
  const judgeOfClient = (call: { tool: string; input: JsonObject }): TrialVerdict => ({
    ...toVerdict(judgeCall(call, place, loaded.rules)),
    ...explain(call),
    query: { via: 'hook', ...call, folder },
  });
  const { serverTool, isWrapped = false } = findServerTool(tool, folder, reach) ?? {};
  if (serverTool !== undefined && (isWrapped || input !== undefined)) return judgeOfServer(serverTool, input ?? {});
  if (input !== undefined) return judgeOfClient({ tool, input });
  return { ...judgeOfClient({ tool: 'Bash', input: { command: tool } }), isAmbiguous: serverTool !== undefined };
}

/** Returns undefined for an empty field, and a text for a mistake. */
function parseField(text: string, name: string): JsonObject | string | undefined {
  if (text.trim() === '') return undefined;
  if (text.length > MAX_CALL_BYTES) return `The ${name} are too long. Enter at most ${MAX_CALL_BYTES} characters.`;
  try {
    return (
      JsonObject.safeParse(parseStrictJsonInput(text)).data ?? `The ${name} must be an object, such as {"amount": 50}.`
    );
  } catch (error) {
    if (!(error instanceof InvalidJson)) throw error;
    return `The ${name} are not valid JSON: ${error.message}`;
  }
}

function toVerdict({
  verdict,
  rule,
  line,
  because,
  grounds,
  budget,
}: Omit<ToolJudgement, 'terms'>): Omit<TrialVerdict, 'query'> {
  const decided = { rule, ...(line !== undefined && { line }), hasBudget: budget !== undefined };
  if (budget !== undefined) return { ...decided, verdict: 'allow', because: '' };
  return { ...decided, verdict: verdict === 'unmatched' ? 'ask' : verdict, ...toCodedReason({ because, grounds }) };
}
