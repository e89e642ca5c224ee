import { truncate } from '../../contract/text.ts';
import { cleanPlainText } from './clean-text.ts';

// What `{{` costs once it is escaped for a pipeline.
const BRACES_BYTES = 20;

// For a comment or a description. Anything in plain English that GitHub accepts is shorter.
const MAX_TEXT_BYTES = 100_000;

/** Replaces a text that doesn't fit. Its start alone could ask for the opposite of the whole. */
export const TEXT_LEFT_OUT = '[This text is too long to pass on. Say in your answer that you have not read it.]';

export function exceedsTextLimit(text: string): boolean {
  return measureInPipeline(text) > MAX_TEXT_BYTES;
}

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
