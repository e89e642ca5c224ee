// French puts a no-break space before a colon, and many languages put one between a number and its unit. Anywhere else,
// such a space only looks like an ordinary one, and can change what an address or a command means.

const SPACE = String.raw`[\u00A0\u2009\u202F]`;
const ANYWHERE = [
  String.raw`${SPACE}(?=[:;!?»›%–—\p{Sc}])`,
  String.raw`(?<=[«‹–—§\p{Sc}])${SPACE}(?=\S)`,
  String.raw`(?<=\d(?:er|re|e)?)${SPACE}(?=\d{3}\b|[\p{L}°])`,
  // As in "M. Dupont", "z. B." and the Polish "w domu".
  String.raw`(?<=\p{L}\.|Mme|Mlle|Dr)${SPACE}(?=\p{Lu})`,
  String.raw`(?<=(?:^|\s)\p{L}\.?)${SPACE}(?=\p{L}[\p{L}.])`,
  String.raw`(?<=[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}])\u3000`,
  String.raw`\u3000(?=[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}])`,
];
const TYPOGRAPHIC = new RegExp(`(${ANYWHERE.join('|')})`, 'u');
// "See page 5." is prose, but "backup 2024" may be a file.
const IN_SENTENCE = new RegExp(String.raw`(${ANYWHERE.join('|')}|${SPACE}(?=\d))`, 'u');
const SENTENCE = /[.,!?](?:\s|$)/;
const CANDIDATE = /[\u00A0\u2009\u202F\u3000]/;

const ADDRESS = /[@=]|:\/\/|\p{L}\.\p{L}{2}/u;
// Folding an inline image cuts its tag in two.
const LINK_OR_TAG = /<\/?[a-z][^<>]*(?:>|;base64,$)|^['"][^<>]*>|https?:\/\/\S+/g;
const STATEMENTS = 'SELECT|INSERT|UPDATE|DELETE|ALTER|CREATE|DROP|TRUNCATE|GRANT|REVOKE|WITH';
// A line of prose can start with "update", but hardly a whole text.
const SQL = new RegExp(String.raw`\b(?:${STATEMENTS})\s|^\s*(?:--\s|(?:${STATEMENTS.toLowerCase()})\s)`);
// Operators, options and paths.
const CODE = /[`\\{}]|\w=|=\s?['"]|\|\s?[a-z]|&&|\$\(|(?:^|\s)(?:--?[a-z]|[~.]*\/\w)/;

/** Splits a text at the special spaces that are ordinary in prose. Every second part is such a space. */
export function splitAtTypography(text: string): string[] {
  if (!CANDIDATE.test(text) || SQL.test(text)) return [text];
  const parts = [''];
  for (const line of text.split(/(?<=\n)/)) {
    const isCode = CODE.test(line.replaceAll(LINK_OR_TAG, ''));
    const spaces = SENTENCE.test(line) ? IN_SENTENCE : TYPOGRAPHIC;
    for (const word of line.split(/(?<= )/)) {
      const [first = '', ...others] = isCode || ADDRESS.test(word) ? [word] : word.split(spaces);
      parts[parts.length - 1] += first;
      for (const part of others) parts.push(part);
    }
  }
  return parts;
}
