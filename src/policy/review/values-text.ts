import type { Json } from '../../contract/json.ts';
import { escapeControls, toEscapedJson } from '../../values/plain-text.ts';

/** Prefixes each line of untrusted text, so that it is not mistaken for text of Mandate. */
export function quoteLines(text: string): string {
  return text
    .split('\n')
    .map((line) => `| ${line.split('\t').map(escapeControls).join('\t')}`)
    .join('\n');
}

// Deeper levels are printed as JSON.
const MAX_DEPTH = 6;

/** Formats data as indented names and values. */
export function valuesText(value: Json, depth = 0): string {
  if (typeof value === 'string') return value.includes('\n') ? quoteLines(value) : wordsText(value);
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  if (entries.length === 0 || depth === MAX_DEPTH) return toEscapedJson(value);
  return entries
    .map(([name, member]) => {
      const text = valuesText(member, depth + 1).replaceAll('\n', '\n  ');
      if (Array.isArray(value)) return `- ${text}`;
      const isBlock = text.includes('\n') || (typeof member === 'object' && text !== toEscapedJson(member));
      return `${wordsText(name)}:${isBlock ? '\n  ' : ' '}${text}`;
    })
    .join('\n');
}

/** Quotes a text only if it could be taken for other data, or has characters that need escapes. */
function wordsText(text: string): string {
  const isPlain =
    /^[\p{L}/]/u.test(text) && !/^(true|false|null)$|\s$|:( |$)|\\/.test(text) && escapeControls(text) === text;
  return isPlain ? text : toEscapedJson(text);
}
