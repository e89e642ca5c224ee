import { escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';

/** Why a message does not show all that approvers decide about. Such a message can reject, but not approve. */
export type Hidden = 'diff' | 'facts' | 'file' | 'length' | 'secret';

/** A file of a request. Binary files have no text: they count as shown by name, size and digest. */
export interface ShownFile {
  readonly name: string;
  readonly digest: string;
  readonly size: number;
  readonly text?: string;
}

const REASONS: Readonly<Record<Hidden, string>> = {
  diff: "This message doesn't show the code changes.",
  facts: "This message doesn't show the facts that you need to check.",
  file: "This message doesn't show the contents of the files.",
  length: 'This request is too long for a message, so it was shortened.',
  secret: 'This message hides part of a text, because it looks like a credential.',
};

/** Says what a message leaves out, and where to approve. */
export function hiddenText(hidden: Hidden, requestId: string, link: string | undefined): string {
  const where = link === undefined ? `with: mandate inbox ${quoteIdForShell(requestId)}` : `in the web UI: ${link}`;
  return `${REASONS[hidden]} To approve, read the whole request ${where}`;
}

/** Formats files for a message. Their lines have a prefix, so that they are not mistaken for text of Mandate. */
export function filesText(files: readonly ShownFile[]): string {
  return files
    .flatMap(({ name, digest, size, text }) =>
      text === undefined
        ? [`File ${escapeControls(redactSecrets(name))}: binary, ${size} bytes, ${digest}`]
        : [
            `File ${escapeControls(redactSecrets(name))}:`,
            ...redactSecrets(text)
              .replace(/\r?\n$/, '')
              .split(/\r?\n/)
              .map((line) => `| ${escapeControls(line)}`),
          ],
    )
    .join('\n');
}
