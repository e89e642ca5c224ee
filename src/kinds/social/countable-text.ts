// Mastodon counts 23 characters for every link. For a mention, it counts only the name before the server.
const LINK = 'x'.repeat(23);

// Mastodon turns a web address into a link if it follows no letter and its host has a domain. Punctuation at the end
// belongs to the sentence, and so does a parenthesis that was opened before the address.
const LABEL = String.raw`[\p{L}\p{N}](?:[\p{L}\p{N}_-]{0,61}[\p{L}\p{N}])?`;
const INSIDE = String.raw`[\p{L}\p{N}!*';:=+,.$/%#\[\]_~&|@-]`;
const LAST = String.raw`[\p{L}\p{N}=_#/+-]`;
const PARENTHESES = String.raw`\(${INSIDE}+\)`;
const PATH = String.raw`/(?:(?:${INSIDE}|${PARENTHESES})*(?:${LAST}|${PARENTHESES}))?`;
const QUERY = String.raw`\?(?:[\p{L}\p{N}!?*'();:&=+$/%#\[\]_.,~|@^-]*[\p{L}\p{N}_&=#/-])`;
const URL_IN_TEXT = new RegExp(
  String.raw`(?<![\p{L}\p{N}@＠$#＃])https?://(?:${LABEL}\.)+(?:xn--[a-z0-9-]+|\p{L}{2,63})(?![\p{L}\p{N}])(?::\d+)?(?:${PATH})?(?:${QUERY})?`,
  'giu',
);

const NAME = '[a-z0-9_]+(?:[.-]+[a-z0-9_]+)*';
const WORD = String.raw`[\p{L}\p{M}\p{N}_]+`;
const MENTION = new RegExp(
  String.raw`(?<![=/\p{L}\p{M}\p{N}_])@(${NAME})@${WORD}(?:[.-]+${WORD})*(?![@＠]|://)`,
  'giu',
);

/** Returns the length of a post as Mastodon counts it. */
export function countMastodonCharacters(text: string): number {
  const counted = text.replace(URL_IN_TEXT, LINK).replace(MENTION, '@$1');
  return countGraphemes(counted);
}

// The segmenter takes quadratic time for a long text.
const PIECE = 1_000;

function countGraphemes(text: string): number {
  const segmenter = new Intl.Segmenter();
  let count = 0;
  for (let at = 0; at < text.length;) {
    const found = [...segmenter.segment(text.slice(at, at + PIECE))];
    if (at + PIECE >= text.length) return count + found.length;
    // The last grapheme may continue in the next piece.
    count += Math.max(found.length - 1, 1);
    at += found.at(-1)?.index || PIECE;
  }
  return count;
}
