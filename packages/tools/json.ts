import { invalid } from './errors.ts';
import { field, typeOf, type Fields } from './values.ts';

/** Refuses what JSON would change, because approvers must see the arguments that the tool gets. */
export function stringify(body: unknown): string {
  const text = JSON.stringify(body, (name, value: unknown) => {
    const type = typeOf(value);
    const isFinite = type === 'Number' && Number.isFinite(value);
    if (isFinite || ['Object', 'Array', 'String', 'Boolean', 'Null', 'Undefined'].includes(type)) return value;
    throw new TypeError(`${name} is ${type === 'Number' ? String(value) : `a ${type}`}`);
  });
  // JSON escapes a surrogate only if it is half of a character.
  return text.replaceAll(/\\\\|\\ud[89a-f][\da-f]{2}/g, (escape) => (escape === '\\\\' ? escape : '\uFFFD'));
}

/** Replaces half a character, as in a text that was cut in an emoji, with U+FFFD. UTF-8 does the same. */
export function toWellFormed(text: string): string {
  return text.replaceAll(/\p{Surrogate}/gu, '\uFFFD');
}

export function toJson(body: Fields, maxBytes: number): string {
  let text: string;
  try {
    text = stringify(body);
  } catch (error) {
    const [reason] = String(field(error, 'message')).split('\n');
    throw invalid(`the arguments are not JSON (${reason}). Use only text, numbers, booleans, lists and objects.`);
  }
  const bytes = new TextEncoder().encode(text).length;
  if (bytes <= maxBytes) return text;
  throw invalid(`the call has ${bytes} bytes, and the limit is ${maxBytes}. Make it with shorter arguments.`);
}
