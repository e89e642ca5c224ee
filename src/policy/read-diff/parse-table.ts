import { CsvError, parse } from 'csv-parse/sync';
import { REDACTED } from '../../values/secrets.ts';
import { REDACTED_VALUE, namesSecret, toListValue, toRecordValue, toScalarValue, type ParsedResult } from './value.ts';

const SEPARATORS = ['|', '\t', ',', ';'];
// Each row's key repeats the names, so they must be short.
const COLUMN_NAME = /^[\p{L}_][\p{L}\w .#%/-]{0,39}$/u;
const MARKDOWN_RULE = /^[\s|:+-]+$/;
// A row that was cut off, and the note that says so.
const MAX_OTHER_LINES = 2;
// More cells than this are too short to tell rows apart, and are faster to compare as lines.
const MAX_CELLS = 12_000;

/** Parses and redacts a text that is one CSV or Markdown table with a header. Returns undefined for other text. */
export function parseReadTable(text: string): ParsedResult | undefined {
  const [header = '', ...lines] = text.trimEnd().split(/\r?\n/);
  const separator = SEPARATORS.find((each) => header.includes(each));
  if (separator === undefined) return undefined;
  const names = splitCells(header, separator);
  if (names.length < 2 || names.length * lines.length > MAX_CELLS) return undefined;
  if (new Set(names).size < names.length || !names.every((name) => COLUMN_NAME.test(name))) return undefined;

  const body = MARKDOWN_RULE.test(lines[0] ?? '') ? lines.slice(1) : lines;
  const cells = body.map((line) => splitCells(line, separator));
  const firstOther = cells.findIndex(({ length }) => length !== names.length);
  const rows = firstOther === -1 ? cells : cells.slice(0, firstOther);
  const otherLines = body.slice(rows.length);
  if (rows.length <= otherLines.length || otherLines.length > MAX_OTHER_LINES) return undefined;

  const secrets = new Set(names.filter(namesSecret));
  const records = rows.map((row) => {
    const fields = names.map((name, index) => {
      const value = secrets.has(name) ? REDACTED_VALUE : toScalarValue('string', row[index] ?? '');
      return [name, value] as const;
    });
    return toRecordValue(new Map(fields));
  });
  // A row that was cut off may end in a secret.
  const rest = otherLines.map((line) => (secrets.size > 0 && line.includes(separator) ? REDACTED : line));
  return { value: toListValue(records), rest: rest.join('\n') };
}

function splitCells(line: string, separator: string): string[] {
  if (separator === '|') {
    const inner = line.trim().replace(/^\|/, '').replace(/\|$/, '');
    return inner.split(/(?<!\\)\|/).map((cell) => cell.trim());
  }
  const options = { delimiter: separator, record_delimiter: '\n', relax_quotes: true };
  try {
    return parse(line, options)[0] ?? [];
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    // The line ends within quotes, for example because the result was cut off.
    return parse(`${line}"`, options)[0] ?? [];
  }
}
