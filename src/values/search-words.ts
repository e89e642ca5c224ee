// A row matches a search if its folded text contains each of the search's folded words.

// SQLite limits the depth of a condition and the length of a pattern.
const MAX_WORDS = 32;
const MAX_WORD = 500;

/** Returns the different words of a search, the longest first, because it rules out the most rows. */
export function listSearchWords(search: string): string[] {
  const words = splitFolded(search).map((word) => Array.from(word).slice(0, MAX_WORD).join(''));
  return words.sort((one, other) => other.length - one.length).slice(0, MAX_WORDS);
}

/** Returns the different words of a text, folded. */
export function splitFolded(text: string): string[] {
  return [...new Set(foldText(text).split(/\s+/))].filter((word) => word !== '');
}

/**
 * Removes the differences that a search ignores: "MULLER" finds "Müller", and "1200" finds "1,200.00". Stored texts
 * are folded, so a change needs a migration. Browsers get this function's source, so it can't call any other.
 */
export function foldText(given: string): string {
  const text = given.replaceAll(/(?<=\d),(?=\d{3})/g, '');
  if (/^[ -~\n]*$/.test(text)) return text.toLowerCase();
  // The way through upper case turns ß into ss, and a dotless ı into i.
  const lower = text.normalize('NFKD').toLowerCase().toUpperCase().toLowerCase();
  // Other marks, such as the vowels of Hindi and Thai, make another word.
  const plain = lower.replaceAll(/[\u0300-\u036f]|\p{Default_Ignorable_Code_Point}/gu, '').normalize('NFC');
  return (
    plain
      // A sigma has another form at the end of a word, and a search may end in the middle of one.
      .replaceAll('ς', 'σ')
      // Phones type these for plain quotes.
      .replaceAll(/[‘’‚]/g, "'")
      .replaceAll(/[“”„]/g, '"')
      // PostgreSQL stores neither NUL nor half a surrogate pair.
      .replaceAll(/(?!\s)[\p{Cc}\p{Surrogate}]/gu, '\ufffd')
  );
}
