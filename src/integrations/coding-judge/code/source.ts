/** Code of another language without its comments, and with a marker such as `§3§` in place of each string. */
export interface Source {
  readonly code: string;
  readonly strings: readonly Literal[];
}

interface Literal {
  readonly text: string;
  readonly quote: string;
  /** Whether `{name}`, `${name}` or `#{name}` in it stands for a value. */
  readonly isTemplate: boolean;
}

const MAX_LENGTH = 200_000;
const MAX_ARGUMENTS_LENGTH = 5_000;
export const MARKER = /§(\d+)§/g;

/** Separates code from the text in it, which is not code even if it looks like some. */
export function parseSource(text: string, language: string): Source {
  const comment = language === 'javascript' ? String.raw`(?<![:\\])//.*|/\*[^]*?\*/` : String.raw`(?<![^\s;])#.*`;
  const long = language === 'python' ? '"""|\'\'\'' : language === 'javascript' ? '`' : '["\'`]';
  const token = new RegExp(
    String.raw`${comment}|(\b[rfbu]{1,2})?(?:(${long})((?:\\[^]|[^\\])*?)\2|(["'])((?:\\.|[^\\\n])*?)\4)`,
    'g',
  );
  const strings: Literal[] = [];
  const code = text.slice(0, MAX_LENGTH).replaceAll(token, (...groups: readonly (string | undefined)[]) => {
    const [, prefix = '', longQuote, longText, shortQuote, shortText] = groups;
    const quote = longQuote ?? shortQuote;
    if (quote === undefined) return '';
    const raw = longText ?? shortText ?? '';
    const isTemplate = prefix.includes('f') || quote === '`' || (language === 'ruby' && quote === '"');
    const plain = prefix.includes('r')
      ? raw
      : raw.replaceAll(/\\([\\"'n])/g, (_, letter: string) => (letter === 'n' ? '\n' : letter));
    return `§${strings.push({ text: plain, quote, isTemplate }) - 1}§`;
  });
  return { code, strings };
}

/** A call in code, with the expressions of its arguments. */
export interface CodeCall {
  readonly name: string;
  readonly at: number;
  readonly args: readonly string[];
}

/** Returns the calls of the functions whose names match. Ruby and Perl need no parentheses. */
export function listCalls({ code }: Source, names: RegExp): readonly CodeCall[] {
  return [...code.matchAll(new RegExp(String.raw`(?<![\w$])(${names.source})(?:\s*\(| +(?=[§\w$]))`, 'g'))].map(
    (found) => {
      const start = found.index + found[0].length;
      const rest = code.slice(start, start + MAX_ARGUMENTS_LENGTH);
      return {
        name: found[1] ?? '',
        at: found.index,
        args: splitOutside(found[0].endsWith('(') ? rest : readStatement(rest), ','),
      };
    },
  );
}

/** Splits at separators outside of brackets, up to the first bracket that closes an earlier one. */
export function splitOutside(text: string, separators: string): readonly string[] {
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  let end = 0;
  for (; end < text.length; end += 1) {
    const letter = text.charAt(end);
    if ('([{'.includes(letter)) depth += 1;
    else if (')]}'.includes(letter) && (depth -= 1) < 0) break;
    else if (depth === 0 && separators.includes(letter)) {
      parts.push(text.slice(start, end));
      start = end + 1;
    }
  }
  return [...parts, text.slice(start, end)].map((part) => part.trim());
}

function readStatement(text: string): string {
  return splitOutside(text, ';\n')[0] ?? '';
}

/** Returns the expression that a variable was last given before a position, also by `for` and `with`. */
export function findAssignment(
  { code }: Source,
  variable: string,
  before: number,
): { readonly value: string; readonly at: number } | undefined {
  const name = variable.replace('$', '\\$');
  const pattern = new RegExp(
    String.raw`(?<![\w.$])${name}(?:: *\w+)? *=(?![=>~])|\bfor *\(?(?:const |let |var )?${name} (?:in|of) |\bwith (.{1,300}?) as ${name}\b`,
    'g',
  );
  const found = [...code.slice(0, before).matchAll(pattern)].at(-1);
  if (found === undefined) return undefined;
  const start = found.index + found[0].length;
  const value =
    found[1] ??
    splitOutside(code.slice(start, start + MAX_ARGUMENTS_LENGTH), found[0].startsWith('for') ? ':\n' : ';,\n')[0];
  return { value: value ?? '', at: found.index };
}
