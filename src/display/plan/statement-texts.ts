// Reads just enough SQL to find the texts by which a statement names rows. What it doesn't understand names none.

const TEXT = /'(?:[^']|'')*'/g;
// Shorter texts, such as `DE` and `EUR`, are shared by unrelated rows.
const MIN_LENGTH = 4;
// Only a few rows are quoted anyway, and each text is looked up in each read.
const MAX_TEXTS = 20;

export interface KeyText {
  readonly text: string;
  /** The columns that it may belong to, in lower case. */
  readonly columns: readonly string[];
}

export function omitComments(sql: string): string {
  return sql.replaceAll(/'(?:[^']|'')*'|--.*|\/\*[^]*?(?:\*\/|$)/g, (part) => (part.startsWith("'") ? part : ' '));
}

/** Returns the values of an `INSERT`, or the texts that a `WHERE` compares with `=` or `IN`. */
export function listKeyTexts(statement: string): KeyText[] {
  // With a number in the place of each text, a text can't be mistaken for a keyword.
  const texts: string[] = [];
  const outline = statement
    .replaceAll(TEXT, (text) => `'${texts.push(text.slice(1, -1).replaceAll("''", "'")) - 1}'`)
    .toLowerCase();
  const listTexts = (part: string, columns: readonly string[]): KeyText[] =>
    [...part.matchAll(/'(\d+)'/g)].map(([, at]) => ({ text: texts[Number(at)] ?? '', columns }));

  const [, columns, values = ''] = /^\s*insert\b[^(]*\(([^)]*)\)\s*values\b(.*)/s.exec(outline) ?? [];
  const found =
    columns === undefined
      ? listComparisons(outline).flatMap(([column, part]) => listTexts(part, [column]))
      : listTexts(values, columns.match(/\w+/g) ?? []);
  return found.filter(({ text }) => text.length >= MIN_LENGTH).slice(0, MAX_TEXTS);
}

function listComparisons(outline: string): [column: string, texts: string][] {
  const [, condition = ''] = /\bwhere\b(.*)/s.exec(outline) ?? [];
  // `NOT sku = 'TN-200'` is about every other row.
  if (/\bnot\b(?!\s+null)/.test(condition)) return [];
  const comparisons = condition.matchAll(/\b(\w+)["`]?\s*(=\s*'\d+'|\bin\s*\([\s\d,']*\))/g);
  return [...comparisons].map(([, column = '', texts = '']) => [column, texts]);
}
