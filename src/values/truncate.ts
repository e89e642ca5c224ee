// Created when needed, because loading its data takes 12 ms.
let characters: Intl.Segmenter | undefined;

/** Truncates a text to a number of UTF-16 units, without splitting an emoji or another character. */
export function truncate(text: string, maxLength: number): string {
  const start = text.length > maxLength ? cut(text, maxLength) : text;
  return start.replace(/\p{Surrogate}$/u, '');
}

/** Like `truncate`, but leaves out a number that doesn't fit, because 24900 must not read as 249. */
export function truncateBeforeNumber(text: string, maxLength: number): string {
  const start = truncate(text, maxLength);
  if (!/^(?:\d[.,]?|[.,])\d/.test(text.slice(start.length - 1))) return start;
  return start.replace(/\d[\d.,]*$/, '') || start;
}

function cut(text: string, maxLength: number): string {
  characters ??= new Intl.Segmenter();
  const { index = 0 } = characters.segment(text.slice(0, maxLength + 2)).containing(maxLength) ?? {};
  // A single character can be longer than the limit. A joiner at the end joins nothing.
  return text.slice(0, index || maxLength).replace(/[\u200B-\u200D]$/, '');
}

/** Marks the cut with an ellipsis, which counts toward `maxLength`. */
export function truncateWithEllipsis(text: string, maxLength: number): string {
  return text.length > maxLength ? `${truncateBeforeNumber(text, maxLength - 1)}…` : text;
}
