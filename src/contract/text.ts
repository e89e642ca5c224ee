import { z } from 'zod';
import { isWellFormedUnicode } from './canonical.ts';
import { replaceHiddenCharacters } from '../values/joiner.ts';
import { truncate } from '../values/truncate.ts';

export { truncate };

/** Text that UTF-8 can represent, so that a digest can cover it. */
export const Text = z
  .string()
  .refine(isWellFormedUnicode, 'the text must not contain lone surrogates, which are invalid Unicode');
export type Text = z.infer<typeof Text>;

export const BLANK_TEXT = 'the text must not be blank';
const NO_CONTROL_CHARACTERS = 'the text must not contain control characters';

function hasNoControlCharacters(text: string): boolean {
  return !/\p{Cc}/u.test(text);
}

/** One line of text. Ids that differ only in control characters would look the same. */
export const Line = Text.refine(hasNoControlCharacters, NO_CONTROL_CHARACTERS);

/** Returns the end of a text, at most `maxBytes` bytes of UTF-8, without splitting a character. */
export function keepLastBytes(text: string, maxBytes: number): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= maxBytes) return text;
  let start = bytes.length - maxBytes;
  // Continuation bytes of UTF-8 have the top bits 10.
  while (((bytes[start] ?? 0) & 0xc0) === 0x80) start += 1;
  return bytes.toString('utf8', start);
}

/** Returns the message of anything that was thrown. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** A name in a pipeline. The alphabet is small because names become part of workflow ids, file names and templates. */
export const Name = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/, 'a name must be 1 to 64 letters, digits, dots, hyphens or underscores');

/** The id of a person or an agent. */
export const PrincipalId = z.string().trim().min(1).max(200).refine(hasNoControlCharacters, NO_CONTROL_CHARACTERS);

/** One line for lists. Control characters could forge terminal output. */
export const Title = shownLine(200);

/** Why an operator pauses or stops something. */
export const Reason = shownLine(500);

export function hasContent(text: string): boolean {
  return /\S/.test(text);
}

function shownLine(maxLength: number): z.ZodString {
  return (
    z
      .string()
      .min(1, { error: BLANK_TEXT, abort: true })
      .max(maxLength)
      .refine(hasContent, BLANK_TEXT)
      // Format characters can reorder or hide text on a screen.
      .refine((text) => replaceInvisible(text) === text, NO_CONTROL_CHARACTERS)
  );
}

/** Converts a text to a valid title: truncated, with question marks for control characters. */
export function toValidTitle(text: string): string {
  return truncate(replaceInvisible(text), 200);
}

function replaceInvisible(text: string): string {
  return replaceHiddenCharacters(text, (character) => character.replace(/[\p{Cc}\p{Cf}]/u, '?'));
}

export function capitalizeFirstLetter(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
