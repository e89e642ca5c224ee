import { distance } from 'fastest-levenshtein';
import type { KindFields } from '../../contract/field-shape.ts';
import { listToolGlobs, matchesTool } from '../../contract/tool-name.ts';
import { listLineExpressions } from '../../judge/budget.ts';
import { listFetchExpressions, type FactSources } from '../../judge/facts/source.ts';
import { namesTool, type RuleLine } from '../../judge/rule-line.ts';
import { listShownPaths } from '../../judge/show.ts';
import { listReadPaths, type ReadPath } from '../../policy/run/read-paths.ts';
import { listPlaceholders } from '../../policy/run/template.ts';
import { checkEditable, describeUnknownKindField, findUnknownField, type UnknownField } from './unknown-field.ts';

/**
 * Returns a warning for each name in a rule that none of its kinds has. `tools` has the arguments of the tools that
 * were called.
 */
export function checkKindFields(
  line: RuleLine,
  kinds: Readonly<Record<string, KindFields>>,
  tools: ReadonlyMap<string, ReadonlySet<string>>,
  sources: FactSources | undefined,
): string[] {
  const named = Object.entries(kinds).filter(([kind]) => appliesTo(line, kind));
  if (named.length === 0) return [];
  const names = named.map(([kind]) => kind);
  const otherGlobs = listToolGlobs(line.text).filter((glob) => !names.includes(glob));
  // The rule also names a tool whose arguments are unknown.
  if (otherGlobs.some((glob) => !/[*?]/.test(glob) && !names.some((kind) => matchesTool(glob, kind)))) return [];

  const otherTools = [...tools].filter(([tool]) => !names.includes(tool) && appliesTo(line, tool));
  // A pattern may be meant for other tools too, so only an obvious slip is reported.
  const isMistake = (path: ReadPath, unknown: UnknownField): boolean =>
    otherGlobs.length === 0 || (isSlip(unknown) && !otherTools.some(([, seen]) => seen.has(path[0] ?? '')));
  const owner = names.join(' or ');

  const inputs = named.flatMap(([, fields]) => fields.input);
  const messages = listInputPaths(line, sources).flatMap((path) => {
    const unknown = findUnknownField(inputs, path, 'input.');
    return unknown && isMistake(path, unknown) ? describeUnknownKindField(owner, unknown) : [];
  });
  const payloads = named.flatMap(([, fields]) => fields.payload);
  const editable = (line.terms?.editable ?? []).filter((name) => {
    const unknown = findUnknownField(payloads, name.split('.'));
    return unknown && isMistake(name.split('.'), unknown);
  });
  return [...new Set([...messages, ...checkEditable(owner, payloads, editable)])];
}

export function appliesTo(line: RuleLine, tool: string): boolean {
  return namesTool(line, tool) && !line.except?.some(({ text }) => matchesTool(text, tool));
}

function listInputPaths(line: RuleLine, sources: FactSources | undefined): ReadPath[] {
  // A fact that serves several kinds may use `has` to choose between their fields.
  const fetched = listFetchExpressions(line, sources).filter((expression) => !/\bhas\(/.test(expression));
  const expressions = [...listLineExpressions(line), ...fetched];
  const shown = [...listPlaceholders(line.title ?? ''), ...(line.show ?? []).flatMap(listShownPaths)];
  return [
    ...expressions.flatMap((expression) => listReadPaths(expression, 'input')),
    ...shown.filter((path) => path.startsWith('input.')).map((path) => path.split('.').slice(1)),
  ];
}

/** Allows one wrong letter or swapped letters. Two edits already lead from `command` to `comment`. */
function isSlip({ name, known }: UnknownField): boolean {
  const flatten = (text: string): string => text.toLowerCase().replaceAll(/[_-]/g, '');
  const sortLetters = (text: string): string => text.split('').sort().join('');
  const written = flatten(name);
  if (written.length < 3) return false;
  return known.map(flatten).some((each) => distance(written, each) <= 1 || sortLetters(written) === sortLetters(each));
}
