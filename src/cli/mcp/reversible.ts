import { existsSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isMap, isScalar, isSeq, parseDocument } from 'yaml';
import { readRegularFile } from '../../files/read-file.ts';
import { findRulesFile, RULES_FILE } from '../../judge/project.ts';
import { loadCodingAgentRules, loadRulesText } from '../../rules/file.ts';
import { namesTool } from '../../judge/rule-line.ts';
import { createDefaultRulesText } from '../agent/setup/default-rules.ts';
import { askLine } from '../confirm.ts';
import { attempt, print, printFailure } from './report.ts';

// A server chooses its names, and other signs have a meaning in a line.
const PLAIN_NAME = /^[\w.-]+$/;

/** Asks which changing tools of a server may run without a question, and writes their line. */
export async function offerReversible(server: string, changing: readonly string[], project: string): Promise<void> {
  const { rules, faults } = loadCodingAgentRules(project);
  if (faults !== undefined) return printFailure(`No tool of ${server} can be allowed: ${faults}`);
  // The new line must not take a tool from one that a person has written.
  const open = changing.filter(
    (name) => PLAIN_NAME.test(name) && !rules.lines.some((line) => namesTool(line, `${server}/${name}`)),
  );
  if (open.length === 0) return;
  print(`These tools of ${server} ask before each call: ${open.join(', ')}`);
  const chosen = await chooseTools(open);
  if (chosen.length === 0) return;
  const file = findRulesFile(project) ?? join(project, RULES_FILE);
  const line = { tool: chosen.map((name) => `${server}/${name}`).join('|'), irreversible: false };
  attempt(`${relative(project, file)} was not changed`, () => {
    const text = existsSync(file) ? readRegularFile(file).toString() : createDefaultRulesText(false);
    writeFileSync(file, addAllowLine(text, line));
    print(`${relative(project, file)} allows ${chosen.length} tools of ${server}`.replace(/ 1 tools/, ' 1 tool'));
  });
}

async function chooseTools(open: readonly string[]): Promise<readonly string[]> {
  for (;;) {
    const answer = await askLine(
      'Allow those whose changes you can undo? Type their names or "all". Enter keeps asking:',
    );
    if (/^(?:no?|none|ask)?$/i.test(answer)) return [];
    if (/^all$/i.test(answer)) return open;
    const names = answer.split(/[\s,]+/).filter(Boolean);
    const unknown = names.find((name) => !open.includes(name));
    if (unknown === undefined) return open.filter((name) => names.includes(name));
    print(`${unknown} is not one of these tools.`);
  }
}

/** Returns the text of a rules file with a further first line under `allow`. All else keeps its form. */
export function addAllowLine(text: string, line: { readonly tool: string; readonly irreversible: boolean }): string {
  const item = `{ tool: '${line.tool}', irreversible: ${line.irreversible} }`;
  const changed = insertItem(text, item);
  const read = (each: string): { allow?: unknown } | null => parseDocument(each).toJS() as object | null;
  const before = read(text);
  const expected = { ...before, allow: [line, ...[before?.allow ?? []].flat()] };
  const isFaithful = !/[\0\uFFFD]/.test(text) && loadRulesText(RULES_FILE, changed).faults === undefined;
  if (!isFaithful || !isDeepStrictEqual(read(changed), expected))
    throw new Error(`its form is unusual. Add this line under allow yourself: - ${item}`);
  return changed;
}

function insertItem(text: string, item: string): string {
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n';
  const { contents } = parseDocument(text);
  const pair = isMap(contents) ? contents.items.find(({ key }) => isScalar(key) && key.value === 'allow') : undefined;
  if (pair === undefined) return `${text}${/^$|\n$/.test(text) ? '' : lineEnd}allow:${lineEnd}  - ${item}${lineEnd}`;
  const insert = (at: number, part: string): string => text.slice(0, at) + part + text.slice(at);
  const { key, value } = pair;
  if (isSeq(value) && value.flow === true)
    return insert(value.range[0] + 1, item + (value.items.length > 0 ? ', ' : ''));
  const indent = isSeq(value) ? value.range[0] - text.lastIndexOf('\n', value.range[0]) - 1 : 2;
  const endOfKeyLine = key.range[1] + text.slice(key.range[1]).search(/\r?\n|$/);
  return insert(endOfKeyLine, `${lineEnd}${' '.repeat(indent)}- ${item}`);
}
