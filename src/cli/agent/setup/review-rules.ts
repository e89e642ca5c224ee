import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';
import { findRulesFile, loadRulesText } from '../../../rules/file.ts';
import type { Config } from '../../../config/config.ts';
import { loadHookRules } from '../../../rules/hook-rules.ts';
import { errorMessage } from '../../../contract/text.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { nameFallback, type HookRules } from '../../../coding-judge/hook/faults.ts';
import { describeRulesOff } from '../../../coding-judge/rule-set.ts';
import { escapeControls } from '../../../values/plain-text.ts';
import { confirmChanges } from '../../confirm.ts';
import { printToStderr } from '../../output.ts';
import { prepareFindings } from '../../rules/findings.ts';

const EXTENDS = 'extends: built-in';

/**
 * Reports what does not hold in the rules file of a project, and offers to turn the built-in rules on. Returns the rules
 * that hooks apply afterwards.
 */
export async function reviewRules(project: string, config: Config, isConfirmed: boolean): Promise<HookRules> {
  const file = findRulesFile(project);
  const given = loadHookRules(project, config.dataFolder);
  if (file === undefined) return given;
  const name = relative(process.cwd(), file);
  if (given.faults !== undefined) {
    print(`${name} has mistakes, so ${nameFallback(given)} until you correct them:`, ...given.faults.split('\n'));
    return given;
  }
  const off = describeRulesOff(given.rules);
  if (off !== undefined) {
    print(off);
    await offerBuiltInRules(file, name, given.text ?? '', isConfirmed);
  }
  const loaded = loadHookRules(project, config.dataFolder);
  const listFindings = await prepareFindings(config);
  print(...listFindings(name, loaded));
  return loaded;
}

/** Appends the line, so that comments and the numbers of lines stay as they are. */
async function offerBuiltInRules(file: string, name: string, text: string, isConfirmed: boolean): Promise<void> {
  const end = text.includes('\r\n') ? '\r\n' : '\n';
  const addition = `${text.endsWith('\n') ? '' : end}${EXTENDS}${end}`;
  // The line would break a file in UTF-16, or one that is written as JSON.
  const isUtf8 = readOptionalText(file).replace(/^\uFEFF/, '') === text;
  if (!isUtf8 || loadRulesText(name, text + addition).faults !== undefined) return;
  const question = escapeControls(`Add "${EXTENDS}" to ${name}?`);
  if (!isConfirmed && !(process.stdin.isTTY && (await confirmChanges(question)))) return;
  try {
    appendFileSync(file, addition);
    print(`Added "${EXTENDS}" to ${name}: the built-in rules are on.`);
  } catch (error) {
    printToStderr(`${name} was not changed: ${errorMessage(error)}. Add the line yourself.`);
  }
}

function print(...lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${escapeControls(line)}\n`);
}
