// A value that is known only at run time is a placeholder: a name between two private-use characters. It passes through
// variables, quotes and nested scripts like any other text, so detectors can follow it.
const START = '\u{E000}';
const END = '\u{E001}';
// Replaces slashes, so that a placeholder is a single path segment.
const SLASH = '\u{2215}';
const MARK = /\u{E000}([^\u{E001}]*)\u{E001}/gu;

/** The source of a value. `env` is a variable that the call does not set, `checked` one that cannot be empty. */
export type PlaceholderKind = 'env' | 'checked' | 'secret' | 'network' | 'decoded' | 'output';

export interface Placeholder {
  readonly kind: PlaceholderKind;
  readonly name: string;
}

export function createPlaceholder(kind: PlaceholderKind, name: string): string {
  const plain = name.slice(0, 200).replaceAll(/[^\w./:@%~+-]/g, '_');
  return `${START}${kind}:${plain.replaceAll('/', SLASH)}${END}`;
}

export function listRuntimePlaceholders(text: string): readonly Placeholder[] {
  return [...text.matchAll(MARK)].map(([, content = '']) => {
    const colon = content.indexOf(':');
    return { kind: content.slice(0, colon) as PlaceholderKind, name: content.slice(colon + 1).replaceAll(SLASH, '/') };
  });
}

export function hasPlaceholder(text: string): boolean {
  return text.includes(START);
}

/** Returns only the placeholders, for filters such as `base64` that change all other text. */
export function keepOnlyPlaceholders(text: string): string {
  return [...text.matchAll(MARK)].map(([found]) => found).join(' ');
}

export function replacePlaceholders(text: string, replace: (mark: Placeholder) => string): string {
  return text.replaceAll(MARK, (found) => listRuntimePlaceholders(found).map(replace).join(''));
}

/** Replaces placeholders by text for people: `$NAME` for variables, `$(program)` for output. */
export function formatPlaceholders(text: string): string {
  return replacePlaceholders(text, ({ kind, name }) =>
    kind === 'env' || kind === 'checked' || /^[A-Z_]+$/.test(name) ? `$${name}` : `$(${name})`,
  );
}

const MAX_TEXT = 200_000;

/** Cuts a text that a simulation carries along, so that doubling it in a loop cannot fill the memory. */
export function limitText(text: string): string {
  return text.length > MAX_TEXT ? text.slice(0, MAX_TEXT) : text;
}

/** Joins the texts for some items, within the limit of {@link limitText}. Each item is visited. */
export function joinTexts<Item>(items: readonly Item[], toText: (item: Item, index: number) => string): string {
  let joined = '';
  for (const [index, item] of items.entries()) {
    const text = toText(item, index);
    if (joined.length < MAX_TEXT) joined += text;
  }
  return limitText(joined);
}
