import { findToolRulesFile, loadToolRules, RULES_FILE } from '../../config/agent-rules.ts';
import { readConfig } from '../../config/config.ts';
import { JsonObject } from '../../contract/json.ts';
import { parseStrictJsonInput } from '../../contract/strict-json.ts';
import { errorMessage } from '../../contract/text.ts';
import { judgeTool } from '../../judge/tool-rules.ts';
import { approversText } from '../../policy/approval/approval-rules.ts';
import { escapeControls, formatTwoColumns } from '../../policy/plain-text.ts';
import { EXIT, invalidInput } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { formatDuration } from '../times.ts';

const RESULTS = { allow: 'allowed', ask: 'a person decides', unmatched: 'a person decides', deny: 'denied' } as const;

/** Prints what a server in this folder and environment would do with a call of a tool. */
export function printToolJudgement(tool: string, inputText: string, json: boolean): void {
  const config = readConfig(process.env);
  const loaded = loadToolRules(config);
  if (loaded.faults !== undefined) throw invalidInput(loaded.faults, { field: RULES_FILE });
  const judgement = judgeTool({ tool, input: parseInput(inputText) }, loaded);
  const { verdict, rule, because, budget, terms } = judgement;
  const asked = verdict === 'deny' || (verdict === 'allow' && budget === undefined) ? {} : terms;
  const rows: [string, string | undefined][] = [
    ['result', `${RESULTS[verdict]}: ${because}`],
    ['rule', rule || undefined],
    ['budget', budget && `${budget.text}; beyond that, a person decides`],
    ['approvers', asked.approvers && `${asked.quorum ?? 1} of ${approversText(asked.approvers)}`],
    ['deadline', asked.timeoutSeconds === undefined ? undefined : formatDuration(asked.timeoutSeconds * 1_000)],
    ['editable', asked.editable?.join(', ')],
    ['file', findToolRulesFile(config) ?? 'none'],
  ];
  printAnswer(json, judgement, () =>
    formatTwoColumns(rows.map(([name, text]) => [name, text && escapeControls(text)])),
  );
  process.exitCode = verdict === 'allow' ? EXIT.ok : EXIT.denied;
}

function parseInput(text: string): JsonObject {
  const details = { field: 'input', hint: `For example: mandate judge --tool refund '{"amount": 200}'` };
  let value: unknown;
  try {
    value = parseStrictJsonInput(text);
  } catch (error) {
    throw invalidInput(`The arguments are not valid JSON: ${errorMessage(error)}`, details);
  }
  const { data } = JsonObject.safeParse(value);
  if (data === undefined) throw invalidInput('The arguments must be a JSON object.', details);
  return data;
}
