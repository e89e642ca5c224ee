import type { Command } from 'commander';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import { decodeTextFile, WrongEncoding } from '../../files/decode-text.ts';
import { describeReadError, readFileOrInput } from '../../files/read-file.ts';
import { Action } from '../../contract/action.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { parseStrictJsonInput } from '../../contract/strict-json.ts';
import { errorMessage } from '../../contract/text.ts';
import { classifyCommand } from '../../integrations/coding-judge/classify-command.ts';
import { classifyFileWrite } from '../../policy/classify/file-write.ts';
import type { Classification } from '../../policy/classify/restriction.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { EXIT, invalidInput, usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { loadProject } from '../project/own-config.ts';

interface ClassifyOptions {
  readonly command?: string;
  readonly action?: string;
  readonly file?: string;
  readonly json?: boolean;
}

export function addClassifyCommand(program: Command): void {
  program
    .command('classify')
    .description('find restricted actions in a command or a file')
    .option('--command <command>', 'check this POSIX shell command (default: none)')
    .option('--action <file>', 'check the action in this JSON file, or - for standard input (default: none)')
    .option('--file <path>', 'check a change to the file at this path (default: none)')
    .option('--json', 'print one JSON document: {findings, unreadable}')
    .addHelpText(
      'after',
      "\nExamples:\n  mandate classify --command 'git push --force origin main'\n  mandate classify --action action.json\n  mandate classify --file .github/CODEOWNERS\n\nExecutors refuse restricted actions even if they are approved. A founder can allow one with: mandate attest\n\nExit codes: 0 no restricted action, 3 restricted actions found, or a part could not be read",
    )
    .action(printClassification);
}

async function printClassification(options: ClassifyOptions): Promise<void> {
  const { command, action, file, json = false } = options;
  const given = Object.entries({ '--command': command, '--action': action, '--file': file }).filter(
    ([, value]) => value !== undefined,
  );
  const allowed = ['--command', '--action', '--file'];
  if (given.length === 0) throw usageError('Nothing to classify. Use --command, --action or --file.', { allowed });
  if (given.length > 1)
    throw usageError(`${given.map(([option]) => option).join(' and ')} cannot be used together. Keep one of them.`, {
      allowed,
    });
  const [[option, value] = []] = given;
  if (value?.trim() === '')
    throw usageError(`${option} is empty. Add the command, file or path to classify.`, { field: option, given: value });
  const found = await classifyInput(options);
  printAnswer(json, found, () => classificationText(found));
  process.exitCode = found.findings.length + found.unreadable.length === 0 ? EXIT.ok : EXIT.denied;
}

async function classifyInput({ command, action, file }: ClassifyOptions): Promise<Classification> {
  if (command !== undefined) return classifyCommand(command);
  if (file !== undefined) return { findings: classifyFileWrite(file), unreadable: [] };
  return findRestrictedEffectsOfAction(action ?? '-');
}

async function findRestrictedEffectsOfAction(actionFile: string): Promise<Classification> {
  const source = actionFile === '-' ? 'standard input' : actionFile;
  const createActionFileError = (why: string, cause?: unknown): Error =>
    invalidInput(`${source}: ${why}`, { field: 'action', given: actionFile, cause });
  let bytes: Uint8Array;
  try {
    bytes = await readFileOrInput(actionFile);
  } catch (cause) {
    throw createActionFileError(
      `the action ${describeReadError(cause)}. Use --action with a JSON file that has kind, target and payload.`,
      cause,
    );
  }
  let value: unknown;
  try {
    value = parseStrictJsonInput(decodeTextFile('the action', bytes));
  } catch (cause) {
    const why = cause instanceof WrongEncoding ? cause.message : `is not JSON: ${errorMessage(cause)}`;
    throw createActionFileError(why, cause);
  }
  const action = Action.safeParse(value);
  if (!action.success) throw createActionFileError(summarizeIssues(action.error, value));
  await loadProject(process.env);
  const read = parseActionWithItsKind(action.data);
  if (!read.ok) throw createActionFileError(read.reason);
  return { findings: read.findings, unreadable: [] };
}

function classificationText({ findings, unreadable }: Classification): string {
  if (findings.length + unreadable.length === 0) return 'no restricted actions';
  return [
    ...findings.map((found) => `${found.class}: ${escapeControls(found.why)}`),
    ...unreadable.map((what) => `unreadable: ${escapeControls(what)}`),
  ].join('\n');
}
