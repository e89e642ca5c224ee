import { keepLastBytes } from '../../contract/text.ts';
import { redactSecrets } from '../../values/secrets.ts';

// GitHub shows code as it is written, so a comment in code stays. An HTML comment without an end hides the rest.
const CODE_OR_HIDDEN = /(^ {0,3}(`{3,}|~{3,})[^`\n]*\n[^]*?^ {0,3}\2|`[^`\n]+`)|<!--(?:[^]*?-->|[^]*)/gm;
// The other way to write a comment in Markdown: a link's definition that leads nowhere.
const EMPTY_DEFINITION = /^ {0,3}\[[^\]\n]+\]: *(?:#|<>) .*$/gm;
const INVISIBLE = /(?![\n\t])[\p{Cc}\p{Cf}\p{Cs}\p{Default_Ignorable_Code_Point}]/gu;
// oxlint-disable-next-line no-control-regex -- Colours start with the escape character.
const COLOUR = /\u001B\[[\d;?]*[A-Za-z]/g;
const LINE_TIME = /^\uFEFF?\d{4}-\d\d-\d\dT[\d:.]+Z /gm;
const ERROR_MARK = '##[error]';

/** Removes what a reader of a comment on GitHub does not see, so that an agent reads the same as people. */
export function cleanComment(text: string): string {
  const shown = text.replaceAll(CODE_OR_HIDDEN, (_, code?: string) => code ?? '').replaceAll(EMPTY_DEFINITION, '');
  return cleanPlainText(shown).trim();
}

/** Removes invisible characters and credentials. */
export function cleanPlainText(text: string): string {
  return redactSecrets(text.replaceAll(INVISIBLE, ''));
}

/** Returns the lines of a job's log up to its last error. The runner's clean-up follows that, and explains nothing. */
export function cleanLog(log: string, maxBytes: number): { readonly text: string; readonly isCut: boolean } {
  const error = log.lastIndexOf(ERROR_MARK);
  const end = error === -1 ? -1 : log.indexOf('\n', error);
  const plain = (end === -1 ? log : log.slice(0, end)).replaceAll(LINE_TIME, '').replaceAll(COLOUR, '');
  // Cleaned with a margin, so that the cut leaves no half of a credential.
  const clean = cleanPlainText(keepLastBytes(plain, 2 * maxBytes)).trimEnd();
  const text = keepLastBytes(clean, maxBytes);
  return { text, isCut: text !== clean || Buffer.byteLength(plain) > 2 * maxBytes };
}
