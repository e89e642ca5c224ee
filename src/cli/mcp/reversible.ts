import { existsSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isMap, isScalar, isSeq, parseDocument, stringify } from 'yaml';
import type { WrappedServer } from '../../config/mcp/wrapped.ts';
import { readRegularFile } from '../../files/read-file.ts';
import { findRulesFile, RULES_FILE } from '../../judge/project.ts';
import { isEmptyRulesFile, loadCodingAgentRules, loadRulesFile, loadRulesText } from '../../rules/file.ts';
import { namesTool } from '../../judge/rule-line.ts';
import { planDefaultRules } from '../agent/setup/default-rules.ts';
import { askLine } from '../confirm.ts';
import { listReadyLines } from './ready-lines.ts';
import { attempt, print, printFailure } from './report.ts';
import { countText } from '../../values/count-text.ts';

// A server chooses its names, and other signs have a meaning in a line.
const PLAIN_NAME = /^[\w.-]+$/;
const SQL_TOOL = /sql|^query$/i;

interface AllowLine {
  readonly tool: string;
  readonly irreversible: boolean;
}

/** Shows the ready-made lines for the changing tools of a server. If it may ask, writes those that a person accepts. */
export async function offerReadyLines(
  { name, launch }: WrappedServer,
  changing: readonly string[],
  { project, mayAsk }: { readonly project: string; readonly mayAsk: boolean },
): Promise<void> {
  for (const { purpose, tools } of listReadyLines(launch, listAsking(name, changing, project))) {
    print(`Adding this allow rule to ${RULES_FILE} lets agents ${purpose}:`);
    print(`  - ${formatLine(toLine(name, tools))}`);
    if (mayAsk && /^y(?:es)?$/i.test(await askLine('Add it? [y/N]'))) allowTools(name, tools, project);
  }
}

/** Asks which changing tools of a server may run without a question, and writes their line. */
export async function offerReversible(server: string, changing: readonly string[], project: string): Promise<void> {
  const { faults } = loadCodingAgentRules(project);
  if (faults !== undefined)
    return printFailure(`Can't allow any ${server} tools, because the rules file is invalid: ${faults}`);
  const open = listAsking(server, changing, project);
  if (open.length === 0) return;
  print(`These ${server} tools need approval for every call: ${open.join(', ')}`);
  if (open.some((name) => SQL_TOOL.test(name)))
    print(
      'Even a SELECT needs approval, because it can call a function that writes. Allow queries if the login is read-only.',
    );
  const chosen = await chooseTools(open);
  if (chosen.length > 0) allowTools(server, chosen, project);
}

/** A new line must not take a tool from one that a person has written. */
function listAsking(server: string, changing: readonly string[], project: string): string[] {
  const { rules, faults } = loadCodingAgentRules(project);
  const isOpen = (name: string): boolean => !rules.lines.some((line) => namesTool(line, `${server}/${name}`));
  return faults === undefined ? changing.filter((name) => PLAIN_NAME.test(name) && isOpen(name)) : [];
}

function allowTools(server: string, tools: readonly string[], project: string): void {
  const file = findRulesFile(project) ?? join(project, RULES_FILE);
  attempt(`${relative(project, file)} was not changed`, () => {
    if (!existsSync(file)) for (const each of planDefaultRules(project, false)) writeFileSync(each.file, each.after);
    const settings = isEmptyRulesFile(loadRulesFile(file)) ? '\nversion: 2\n' : '';
    const written = readRegularFile(file).toString();
    const text = settings === '' ? written : `${written.trimEnd()}${settings}`.trimStart();
    writeFileSync(file, addAllowLine(text, toLine(server, tools)));
    print(`${relative(project, file)} now allows ${countText(tools.length, 'tool')} from ${server}`);
  });
}

function toLine(server: string, tools: readonly string[]): AllowLine {
  return { tool: tools.map((name) => `${server}/${name}`).join('|'), irreversible: false };
}

function formatLine({ tool, irreversible }: AllowLine): string {
  return `{ tool: ${JSON.stringify(tool)}, irreversible: ${irreversible} }`;
}

async function chooseTools(open: readonly string[]): Promise<readonly string[]> {
  for (;;) {
    const answer = await askLine(
      'Allow the ones whose changes you can undo? Type their names or "all", or press Enter to skip:',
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
export function addAllowLine(text: string, line: AllowLine): string {
  const item = formatLine(line);
  const changed = insertItem(text, line);
  const read = (each: string): { allow?: unknown } | null => parseDocument(each).toJS() as object | null;
  const before = read(text);
  const expected = { ...before, allow: [line, ...[before?.allow ?? []].flat()] };
  const isFaithful = !/[\0\uFFFD]/.test(text) && loadRulesText(RULES_FILE, changed).faults === undefined;
  if (!isFaithful || !isDeepStrictEqual(read(changed), expected))
    throw new Error(`Mandate can't edit it safely. Add this rule under allow yourself: - ${item}`);
  return changed;
}

function insertItem(text: string, line: AllowLine): string {
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n';
  // Prettier leaves this form alone, whatever its length and the project's choice of quotes.
  const formatBlock = (indent: number): string =>
    stringify([line], { lineWidth: 0 })
      .trimEnd()
      .replaceAll(/^|\n/g, lineEnd + ' '.repeat(indent));
  const { contents } = parseDocument(text);
  const pair = isMap(contents) ? contents.items.find(({ key }) => isScalar(key) && key.value === 'allow') : undefined;
  if (pair === undefined) return `${text}${/^$|\n$/.test(text) ? '' : lineEnd}allow:${formatBlock(2)}${lineEnd}`;
  const insert = (at: number, part: string): string => text.slice(0, at) + part + text.slice(at);
  const { key, value } = pair;
  if (isSeq(value) && value.flow === true)
    return insert(value.range[0] + 1, formatLine(line) + (value.items.length > 0 ? ', ' : ''));
  const indent = isSeq(value) ? value.range[0] - text.lastIndexOf('\n', value.range[0]) - 1 : 2;
  const endOfKeyLine = key.range[1] + text.slice(key.range[1]).search(/\r?\n|$/);
  return insert(endOfKeyLine, formatBlock(indent));
}
