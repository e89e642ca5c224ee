const ARABIC = String.raw`\p{Script_Extensions=Arabic}`;
const VIRAMA = String.raw`[\u094D\u09CD\u0A4D\u0ACD\u0B4D\u0BCD\u0C4D\u0CCD\u0D4D\u0DCA]`;

/** Matches the invisible characters that emoji and words in some scripts need. */
export const JOINER = new RegExp(
  [
    String.raw`(?<=[\p{Extended_Pictographic}\p{Emoji_Modifier}\uFE0F])\u200D(?=\p{Extended_Pictographic})`,
    // Persian, also in endings of foreign words. The letter heh with a joiner abbreviates the name of a calendar.
    String.raw`(?<=${ARABIC})\u200C|(?<=[^\s\p{C}])\u200C(?=${ARABIC})|(?<=\u0647)\u200D`,
    // Indic scripts.
    String.raw`(?<=${VIRAMA})[\u200C\u200D]|(?<=\p{L})\u200D(?=${VIRAMA})`,
    // Scripts without spaces between words mark where a line may break.
    String.raw`(?<=[\p{Script=Khmer}\p{Script=Lao}\p{Script=Myanmar}\p{Script=Thai}])\u200B`,
    // The flags of England, Scotland and Wales.
    ...['gbeng', 'gbsct', 'gbwls'].map((region) => String.raw`(?<=\u{1F3F4})${toTags(region)}\u{E007F}`),
  ].join('|'),
  'u',
);

function toTags(region: string): string {
  return region.replaceAll(/./g, (letter) => `\\u{${(0xe0000 + letter.charCodeAt(0)).toString(16)}}`);
}

const HIDDEN = new RegExp(String.raw`(${JOINER.source})|[\p{C}\p{Zl}\p{Zp}]`, 'gu');

/** Replaces control characters and characters that hide or reorder text. Keeps joiners in emoji and words. */
export function replaceHiddenCharacters(text: string, replace: (character: string) => string): string {
  return text.replaceAll(HIDDEN, (found, joiner?: string) => joiner ?? replace(found));
}
