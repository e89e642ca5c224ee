import type { YAMLError } from 'yaml';

interface YamlMistake {
  readonly line: number;
  readonly column: number;
  readonly message: string;
}

/** Advice for a text such as `Fix #12`, which YAML reads as `Fix`. */
export const LOST_TEXT =
  'the text after # would be a comment; quote the whole text, or put a space after # if you want a comment';
export const BACKSLASH =
  'a backslash within double quotes starts an escape sequence; use single quotes, or write two backslashes';

/**
 * Common mistakes that the parser reports at another position or does not name. The first match in this list is
 * reported.
 */
const SLIPS: readonly (readonly [RegExp, string])[] = [
  [/^\s*(?:```|~~~)/, 'the line is a Markdown fence; remove the fences at the start and at the end'],
  [
    /^(?:<{7}|={7}|>{7})(?: |$)/,
    'the line is a Git conflict marker; keep one of the two versions, and remove the markers',
  ],
  [/^\s*\/\//, 'a comment begins with #, not with //'],
  [/^ *\t/, 'the line is indented with a tab; YAML needs spaces'],
  [
    /^\s*[\u00a0\u2000-\u200b\u202f\u3000\ufeff]|(?::|^\s*-)[\u00a0\u2000-\u200b\u202f\u3000\ufeff]/u,
    'the line has a no-break space or a similar character; replace that character with a normal space',
  ],
  [/^[^'"#]*[[{][^'"#]*\s#\d/, LOST_TEXT],
  [/^\s*-\w+:\s/, 'a list item needs a space after its hyphen'],
  [
    /^\s*[\w"' -]*[:-]\s+\{\{|[[,]\s*\{\{|^[^"']*:\s+\{\{/,
    "quote a value that begins with {{, as in '{{inputs.name}}'",
  ],
];

const ADVICE: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  BLOCK_AS_IMPLICIT_KEY: "quote a value that contains a colon and a space, as in 'Release: now?'",
  BLOCK_IN_FLOW: 'put a comma between two fields, or quote a value that contains a colon and a space',
  DUPLICATE_KEY: 'this field appears twice; merge it into the first one',
  BAD_DQ_ESCAPE: BACKSLASH,
  // For example, {{inputs.name}} within braces.
  NON_STRING_KEY: "quote a value that begins with {, as in '{{inputs.name}}'",
  MULTIPLE_DOCS: 'the file contains a second YAML document; move the second document to its own file',
  MULTILINE_IMPLICIT_KEY: 'a field name and its colon must be on the same line; check the line for a missing colon',
};

/** Returns the common mistake in a text that cannot be parsed, or undefined if only the parser's message helps. */
export function findCommonMistake(text: string): YamlMistake | undefined {
  const lines = text.split('\n');
  for (const [pattern, message] of SLIPS) {
    const index = lines.findIndex((line) => pattern.test(line));
    if (index !== -1) return { line: index + 1, column: (lines[index] ?? '').search(/\S/) + 1 || 1, message };
  }
  return undefined;
}

export function describeYamlError({ code, message }: YAMLError): string {
  if (code === 'TAG_RESOLVE_FAILED') return `${message}; quote a value that begins with !`;
  if (message === 'Unexpected scalar at node end') {
    return "there is text after the closing quote; check the quotes, and double each quote within single quotes: 'It''s'";
  }
  if (code === 'BAD_SCALAR_START') return `${message}; quote the text`;
  return ADVICE[code] ?? message.replaceAll(/\s*\n\s*/g, ' ');
}

/** Returns one error for each line to which `corrected` adds quotes. */
export function describeMissingQuotes(file: string, text: string, corrected: string, showsLines: boolean): string {
  const written = text.split('\n');
  const errors = corrected.split('\n').flatMap((line, index) => {
    const before = written[index] ?? '';
    if (line === before) return [];
    const column = line.split('').findIndex((character, at) => character !== before[at]) + 1;
    const advice = showsLines ? `; change the line to: ${line.trim()}` : '';
    return [`${file}:${index + 1}:${column}: this value needs quotes${advice}`];
  });
  return errors.join('\n');
}
