import type { Json, JsonObject } from '../../contract/json.ts';

/**
 * Returns whether a target has every named member and each matches its pattern. Other members are ignored. A web
 * address that is not in its normalised form never matches, because it leads elsewhere than it seems.
 */
export function matchesTarget(patterns: Readonly<Record<string, string>>, target: JsonObject): boolean {
  return Object.entries(patterns).every(([name, pattern]) => {
    const text = Object.hasOwn(target, name) ? toComparableText(target[name]) : undefined;
    return text !== undefined && normalizeUrl(text) === text && matchesGlob(pattern, text);
  });
}

/**
 * Returns whether a pattern matches a whole text. `*` matches any characters except separators (`/ ? # @ : \` and white
 * space), and `**` at the end matches everything. The time is at most the product of both lengths.
 */
export function matchesGlob(pattern: string, text: string): boolean {
  const open = pattern.endsWith('**');
  const [first = '', ...rest] = (open ? pattern.slice(0, -2) : pattern).split('*');
  if (!text.startsWith(first)) return false;
  let at = first.length;
  for (const [index, piece] of rest.entries()) {
    // The last piece must end the text. For every other piece, the first match is the best: the next star can cover
    // everything that a later match would skip, unless it contains a separator, which makes the later match unreachable
    // too.
    const ends = !open && index === rest.length - 1;
    const found = ends ? text.length - piece.length : text.indexOf(piece, at);
    if (found < at || !text.startsWith(piece, found) || PARTS.test(text.slice(at, found))) return false;
    at = found + piece.length;
  }
  return open || at === text.length;
}

/**
 * Returns a web address in its normalised form, with resolved dot segments and an ASCII host name. People and patterns
 * can only judge this form. A missing slash after the host makes no difference. Other texts stay unchanged.
 */
export function normalizeUrl(text: string): string {
  if (!URL.canParse(text)) return text;
  const { protocol, href } = new URL(text);
  return /^https?:$/.test(protocol) && href !== `${text}/` ? href : text;
}

const PARTS = /[/?#@:\\\s]/;

/** Returns text unchanged, and numbers and booleans as JSON. Other values have no text. */
function toComparableText(value: Json | undefined): string | undefined {
  if (typeof value === 'string') return value;
  return typeof value === 'number' || typeof value === 'boolean' ? JSON.stringify(value) : undefined;
}
