// French puts a no-break space before a colon, and many languages put one between a number and its unit. Anywhere else,
// such a space only looks like an ordinary one, and can change what an address or a command means.

const SPACE = String.raw`[\u00A0\u2009\u202F]`;
const PLACES = [
  String.raw`${SPACE}(?=[:;!?»›%–—\p{Sc}\d])`,
  String.raw`(?<=[«‹–—§\p{Sc}\d])${SPACE}(?=\S)`,
  // As in "M. Dupont", "z. B." and the Polish "w domu".
  String.raw`(?<=\p{L}\.|Mme|Mlle|Dr)${SPACE}(?=\p{Lu})`,
  String.raw`(?<=(?:^|\s)\p{L}\.?)${SPACE}(?=\p{L}[\p{L}.])`,
  String.raw`(?<=[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}])\u3000`,
  String.raw`\u3000(?=[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}])`,
];
const TYPOGRAPHIC = new RegExp(`(${PLACES.join('|')})`, 'u');
const CANDIDATE = /[\u00A0\u2009\u202F\u3000]/;

const ADDRESS = /@|:\/\/|\p{L}\.\p{L}{2}/u;
const LINK = /https?:\/\/\S+/g;
const SQL =
  /^\s*(?:SELECT|INSERT|UPDATE|DELETE|ALTER|CREATE|DROP|GRANT|WITH|select|insert|update|delete|alter|create|drop|grant|with)\s/;
// Operators, options and paths.
const CODE = /[=`|\\{}]|&&|\$\(|(?:^|\s)(?:--?[a-z]|[~.]*\/\w)/;

/** Splits a text at the special spaces that are ordinary in prose. Every second part is such a space. */
export function splitAtTypography(text: string): string[] {
  if (!CANDIDATE.test(text) || SQL.test(text)) return [text];
  const parts = [''];
  for (const line of text.split(/(?<=\n)/)) {
    const isCode = CODE.test(line.replaceAll(LINK, ''));
    for (const word of line.split(/(?<= )/)) {
      const [first = '', ...others] = isCode || ADDRESS.test(word) ? [word] : word.split(TYPOGRAPHIC);
      parts[parts.length - 1] += first;
      for (const part of others) parts.push(part);
    }
  }
  return parts;
}
