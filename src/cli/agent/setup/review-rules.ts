import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';
import { findRulesFile, loadRulesText } from '../../../rules/file.ts';
import type { Config } from '../../../config/config.ts';
import { loadHookRules } from '../../../integrations/project-rules/hook-rules.ts';
import { errorMessage } from '../../../contract/text.ts';
import { nameFallback, type HookRules } from '../../../integrations/coding-judge/hook/faults.ts';
import { describeRulesOff } from '../../../integrations/coding-judge/rule-set.ts';
import { escapeControls } from '../../../values/plain-text.ts';
import { confirmChanges } from '../../confirm.ts';
import { prepareFindings } from '../../rules/findings.ts';

const EXTENDS = 'extends: built-in';

interface RulesReview extends Pick<HookRules, 'rules'> {
  readonly warnings: readonly string[];
}

/** Offers to turn the built-in rules on. Returns the rules that hooks apply afterwards, and the file's problems. */
export async function reviewRules(project: string, config: Config, isConfirmed: boolean): Promise<RulesReview> {
  const file = findRulesFile(project);
  const given = loadHookRules(project, config.dataFolder);
  if (file === undefined) return { rules: given.rules, warnings: [] };
  const name = relative(process.cwd(), file);
  if (given.faults !== undefined) {
    const heading = `${name} is invalid, so ${nameFallback(given)} in hooks, and any governed tools that use it are denied:`;
    return { rules: given.rules, warnings: [heading, ...given.faults.split('\n')] };
  }
  const off = describeRulesOff(given.rules);
  const remaining = off === undefined ? [] : await offerBuiltInRules(file, given.text ?? '', off, isConfirmed);
  const loaded = loadHookRules(project, config.dataFolder);
  const listFindings = await prepareFindings(config);
  return { rules: loaded.rules, warnings: [...listFindings(name, loaded), ...remaining] };
}

/** Appends the line, so that comments and the numbers of lines stay as they are. Returns the remaining warnings. */
async function offerBuiltInRules(
  file: string,
  text: string,
  warning: string,
  isConfirmed: boolean,
): Promise<readonly string[]> {
  const name = relative(process.cwd(), file);
  const end = text.includes('\r\n') ? '\r\n' : '\n';
  const addition = `${text.endsWith('\n') ? '' : end}${EXTENDS}${end}`;
  // The line would break a file that is written as JSON.
  if (loadRulesText(name, text + addition).faults !== undefined) return [warning];
  if (!isConfirmed && !process.stdin.isTTY) return [warning];
  print(warning);
  const question = escapeControls(`Add "${EXTENDS}" to ${name}?`);
  if (!isConfirmed && !(await confirmChanges(question))) return [];
  try {
    appendFileSync(file, addition);
    print(`Added "${EXTENDS}" to ${name}. The built-in rules are now on.`);
    return [];
  } catch (error) {
    return [`Couldn't add "${EXTENDS}" to ${name}: ${errorMessage(error)}. Add it yourself.`];
  }
}

function print(line: string): void {
  process.stdout.write(`${escapeControls(line)}\n`);
}
