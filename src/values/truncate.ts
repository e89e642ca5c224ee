// Created when needed, because loading its data takes 12 ms.
let characters: Intl.Segmenter | undefined;

/** Truncates a text to a number of UTF-16 units, without splitting an emoji or another character. */
export function truncate(text: string, maxLength: number): string {
  const start = text.length > maxLength ? cut(text, maxLength) : text;
  return start.replace(/\p{Surrogate}$/u, '');
}

function cut(text: string, maxLength: number): string {
  characters ??= new Intl.Segmenter();
  const { index = 0 } = characters.segment(text.slice(0, maxLength + 2)).containing(maxLength) ?? {};
  // A single character can be longer than the limit. A joiner at the end joins nothing.
  return text.slice(0, index || maxLength).replace(/[\u200B-\u200D]$/, '');
}
