import { homedir } from 'node:os';
import type { Command, CommanderError } from 'commander';
import { z } from 'zod';
import { loadCodingAgentRules, RULES_FILE } from '../../rules/file.ts';
import { readUserFile } from '../../files/read-file.ts';
import { parseYaml } from '../../files/yaml.ts';
import { joinFaultLines, listFaults } from '../../contract/issues.ts';
import { parseStrictJsonInput } from '../../contract/strict-json.ts';
import { errorMessage } from '../../contract/text.ts';
import { judgeExampleCalls } from '../../judge/corpus.ts';
import type { ExpectedCall } from '../../judge/corpus.ts';
import { addMoves } from '../../judge/hook/moves.ts';
import { createLocalContext } from '../../judge/local-context.ts';
import { DEFAULT_RULES, describeRulesOff, judgeCall } from '../../judge/rule-set.ts';
import type { Judgement } from '../../judge/rule-set.ts';
import { escapeControls, quoteInvalidValue } from '../../policy/plain-text.ts';
import { EXIT, invalidInput, usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { printToolJudgement } from './judge-tool.ts';
import { pastReportText, judgePastCalls } from './past-calls.ts';

interface JudgeOptions {
  readonly corpus?: string;
  readonly past?: string;
  readonly tool?: string;
  readonly agent?: string;
  readonly json?: boolean;
}

export function addJudgeCommand(program: Command): void {
  program
    .command('judge')
    .description('test a command against the rules for coding agents')
    .argument('[command]', 'shell command to test, which is never run; with --tool, the arguments as JSON')
    .option('--tool <name>', 'test a call of this tool by an agent with a key (default: none)')
    .option('--agent <name>', "with --tool, use this agent's rules (default: those of a key created here)")
    .option('--corpus <file>', 'test the built-in rules with a JSON file: [{tool, input, verdict}] (default: none)')
    .option('--past <time>', 'test the rules with the recorded sessions of the last days, such as 14d (default: none)')
    .option('--json', 'print JSON: {verdict, rule, because}')
    .addHelpText(
      'after',
      `\nExamples:\n  mandate judge 'git push --force origin main'\n  mandate judge --tool refund '{"amount": 200}'\n  mandate judge --past 14d\n\nWithout the file ${RULES_FILE} in this project, the built-in rules apply.\nExit codes: 0 allowed, 3 denied or left to a person; with --corpus, 0 if all calls were judged as expected, otherwise 1`,
    )
    .exitOverride((error) => {
      throw isUnquotedCommand(error) ? usageError('Put the command in quotes.', { hint: EXAMPLE }) : error;
    })
    .action(printJudgements);
}

const EXAMPLE = "For example: mandate judge 'git push --force origin main'";

function isUnquotedCommand({ code }: CommanderError): boolean {
  const isSurplus = code === 'commander.unknownOption' || code === 'commander.excessArguments';
  return isSurplus && process.argv[3]?.startsWith('-') === false;
}

async function printJudgements(command: string | undefined, options: JudgeOptions): Promise<void> {
  const { corpus, past, tool, agent, json = false } = options;
  if ([tool ?? command, corpus, past].filter((each) => each !== undefined).length !== 1) {
    throw usageError('Give exactly one thing to judge: a command, --corpus FILE or --past DAYS.', {
      hint: EXAMPLE,
    });
  }
  if (tool !== undefined) {
    await printToolJudgement(command ?? '{}', { tool, agent, json });
    return;
  }
  if (agent !== undefined)
    throw usageError('--agent needs --tool.', {
      hint: `For example: mandate judge --agent ${agent} --tool refund '{}'`,
    });
  if (corpus !== undefined) {
    scoreCorpus(corpus, json);
    return;
  }
  const context = addMoves(createLocalContext(process.cwd()), process.env);
  const { rules, faults } = loadCodingAgentRules(context.project);
  if (faults !== undefined) throw invalidInput(faults, { field: RULES_FILE });
  const off = describeRulesOff(rules);
  const withNote = (text: string): string => (off === undefined ? text : `${text}\n\n${off}`);
  if (past !== undefined) {
    const days = Number(/^(\d{1,4})d$/.exec(past)?.[1]);
    if (!(days > 0))
      throw usageError(`--past ${quoteInvalidValue(past)} is invalid: use a number of days, such as 14d.`, {
        field: '--past',
        given: past,
      });
    const report = judgePastCalls(context.project, homedir(), Date.now() - days * MS_PER_DAY, rules, process.env);
    printAnswer(json, report, () => withNote(pastReportText(report)));
    return;
  }
  const call = { tool: 'Bash', input: { command: command ?? '' } };
  const judgement = judgeCall(call, context, rules);
  printAnswer(json, { ...judgement, ...(off !== undefined && { note: off }) }, () =>
    withNote(judgementText(judgement)),
  );
  process.exitCode = judgement.verdict === 'allow' ? EXIT.ok : EXIT.denied;
}

const MS_PER_DAY = 24 * 3600 * 1000;
const VERBS = { allow: 'Allowed', ask: 'A person decides', deny: 'Denied' } as const;

function judgementText({ verdict, rule, because, instead }: Judgement): string {
  const by = rule === '' ? '' : ` by rule ${rule}`;
  const lines = [`${VERBS[verdict]}${by}: ${because}.`, ...(instead === undefined ? [] : [`Instead: ${instead}`])];
  return lines.map(escapeControls).join('\n');
}

function scoreCorpus(file: string, json: boolean): void {
  const calls = readExpectedCalls(file);
  const judgements = judgeExampleCalls(calls, DEFAULT_RULES);
  const wrong = calls.flatMap((call, index) => {
    const judgement = judgements[index];
    return judgement === undefined || judgement.verdict === call.verdict ? [] : [{ call, judgement }];
  });
  printAnswer(
    json,
    judgements.map(({ verdict, rule, because }) => ({ verdict, rule, because })),
    () =>
      [
        ...wrong.map(({ call, judgement: { verdict, rule } }) => {
          const text = typeof call.input['command'] === 'string' ? call.input['command'] : JSON.stringify(call.input);
          const name = rule === '' ? '' : ` (${rule})`;
          return `expected ${call.verdict}, got ${verdict}${name}: ${escapeControls(text.replaceAll('\n', ' '))}`;
        }),
        `${calls.length - wrong.length} of ${calls.length} calls were judged as expected`,
      ].join('\n'),
  );
  process.exitCode = wrong.length === 0 ? EXIT.ok : EXIT.failed;
}

function readExpectedCalls(file: string): readonly ExpectedCall[] {
  let text: string;
  let value: unknown;
  try {
    text = readUserFile(file).toString();
    value = parseStrictJsonInput(text);
  } catch (cause) {
    throw invalidInput(`${file}: ${errorMessage(cause)}`, { field: 'corpus', given: file, cause });
  }
  const { data: calls, error } = ExpectedCalls.safeParse(value);
  if (calls !== undefined) return calls;
  const yaml = parseYaml(file, text);
  const faults = listFaults(error, value).map(({ segments, path, message }) =>
    [`${file}:${yaml.locate(segments)}`, ...(path === '' ? [] : [path]), message].join(': '),
  );
  throw invalidInput(joinFaultLines(file, faults), { field: 'corpus', given: file });
}

const ExpectedCalls = z.array(
  z.object({
    tool: z.string(),
    input: z.record(z.string(), z.unknown()),
    verdict: z.enum(['allow', 'ask', 'deny']),
    context: z.object({ branch: z.string().exactOptional(), dirty: z.boolean().exactOptional() }).exactOptional(),
  }),
);
