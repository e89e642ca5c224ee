import { truncate } from '../../contract/text.ts';
import { cleanPlainText } from './clean-text.ts';

// What `{{` costs once it is escaped for a pipeline.
const BRACES_BYTES = 20;

/** Returns the bytes of a text in a pipeline. */
export function measureInPipeline(text: string): number {
  return Buffer.byteLength(JSON.stringify(text)) + BRACES_BYTES * (text.split('{{').length - 1);
}

/** Indented lines cannot pass for a heading or a comment. */
export function indent(text: string): string {
  return text.replaceAll(/^/gm, '    ');
}

export function toShortLine(text: string, maxCharacters: number): string {
  return shortenText(cleanPlainText(text).replaceAll(/\s+/g, ' '), maxCharacters);
}

export function shortenText(text: string, maxCharacters: number): string {
  return text.length > maxCharacters ? `${truncate(text, maxCharacters)} [...]` : text;
}
