import { posix } from 'node:path';
import type { RunTool } from '../contract/rules.ts';
import type { Context } from '../judge/context.ts';
import { createExampleContext } from '../integrations/coding-judge/corpus.ts';
import { explainCall, explainTool, type LineNote } from '../integrations/coding-judge/explain.ts';
import { listFetchable } from '../judge/facts/source.ts';
import { decideCall } from '../integrations/coding-judge/hook/decide.ts';
import type { RuleLine } from '../judge/rule-line.ts';
import type { RuleSet } from '../judge/loaded-rules.ts';
import { judgeInTime, weighParts } from '../integrations/coding-judge/rule-set.ts';
import { explainOwnCall, judgeOwnCall, locateOwnCall } from '../integrations/coding-judge/own-call.ts';
import { predictRunTool } from '../integrations/coding-judge/run-call.ts';
import { judgeServerCall } from '../integrations/coding-judge/server-call.ts';
import { listToolLines, weighTool, type ToolJudgement } from '../judge/tool-rules.ts';
import { isClientTool, type ClientToolCall } from '../judge/tool-names.ts';
import type { RuleTest } from './tests.ts';
import { cacheByObject } from '../judge/cache-by-object.ts';

/** What the rules say about the call of a test. */
export interface JudgedTest {
  readonly call: ClientToolCall;
  readonly judgement: Pick<ToolJudgement, 'verdict' | 'because' | 'budget'> & Partial<Pick<ToolJudgement, 'terms'>>;
  /** The lines whose patterns match, whatever their conditions say. */
  readonly named: readonly RuleLine[];
  /** The lines that match, with their conditions applied. */
  readonly matching: readonly RuleLine[];
  readonly notes: readonly LineNote[];
}

/** Judges the call of a test as its hook, its relay or `govern` would in the example project, or as a run would. */
export function judgeTestCall(test: RuleTest, rules: RuleSet, runTool?: RunTool): JudgedTest {
  const { kind, text, input, context, branch } = test;
  const example = createExampleContext(branch === undefined ? {} : { context: { branch } });
  if (kind === 'run') return tryClientCall({ tool: 'Bash', input: { command: text } }, example, rules);
  if (kind !== 'tool') {
    const path = posix.resolve(example.project, text.replace(/^~(?=\/|$)/, example.home));
    return tryClientCall({ tool: kind === 'read' ? 'Read' : 'Write', input: { file_path: path } }, example, rules);
  }
  if (isClientTool(text)) return tryClientCall({ tool: text, input }, example, rules);
  if (runTool !== undefined) {
    const judgement = predictRunTool(runTool, input, { rules }, undefined, context);
    return { ...tryServerCall(test, example, rules), judgement };
  }
  return text.includes('/') ? tryServerCall(test, example, rules) : tryOwnCall({ tool: text, input, context }, rules);
}

function tryClientCall(call: ClientToolCall, example: Context, rules: RuleSet): JudgedTest {
  const commands = judgeInTime(call, example);
  const listMatching = (lines: readonly RuleLine[]): RuleLine[] =>
    weighParts(call, example, { ...rules, lines }, commands).flatMap(({ matching }) =>
      matching.matches.map(({ line }) => line),
    );
  const unconditional = omitConditions(rules.lines);
  return {
    call,
    judgement: decideCall(call, example, rules, commands),
    named: listMatching(unconditional).flatMap((line) => rules.lines[unconditional.indexOf(line)] ?? []),
    matching: listMatching(rules.lines),
    notes: explainCall(call, example, rules, commands),
  };
}

// The judge builds an index for each list of lines, which takes longer than a test.
const omitConditions = cacheByObject((lines: readonly RuleLine[]): readonly RuleLine[] =>
  lines.map(({ when: _when, facts: _facts, ...line }) => line),
);

function tryOwnCall(call: ClientToolCall, rules: RuleSet): JudgedTest {
  const byLine = matchToolLines(call, rules);
  const byRule = tryClientCall({ ...call, isOwn: true }, locateOwnCall(call), rules);
  return {
    call,
    judgement: judgeOwnCall(call, { rules }),
    named: [...byLine.named, ...byRule.named],
    matching: [...byLine.matching, ...byRule.matching],
    notes: explainOwnCall(call, rules),
  };
}

function matchToolLines(call: ClientToolCall, rules: RuleSet): Omit<JudgedTest, 'judgement'> {
  return {
    call,
    named: listToolLines(call.tool, rules),
    matching: weighTool(call, rules).matching.matches.map(({ line }) => line),
    notes: explainTool(call, rules),
  };
}

function tryServerCall({ text, input, context }: RuleTest, example: Context, rules: RuleSet): JudgedTest {
  const [server = '', ...rest] = text.split('/');
  const name = rest.join('/');
  const values = { input, context, fetchable: listFetchable(rules.factSources, server) };
  const byLine = matchToolLines({ tool: text, ...values }, rules);
  const byRule = tryClientCall({ tool: `mcp__${server}__${name}`, ...values }, example, rules);
  // Only the running server can say that a tool only reads.
  const tool = { server, name, isReading: false, folder: example.project };
  return {
    call: byLine.call,
    judgement: judgeServerCall(tool, { given: input, input, context }, { rules }, () => example),
    named: [...byLine.named, ...byRule.named],
    matching: [...byLine.matching, ...byRule.matching],
    notes: [...byLine.notes, ...byRule.notes],
  };
}
