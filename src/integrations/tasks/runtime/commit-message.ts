import type { Conventions } from '../../../contract/agent/change.ts';
import { truncate } from '../../../contract/text.ts';

// The length that git's own tools show without a cut.
const SUBJECT_LENGTH = 72;
const MARKED = /<commit-message>((?:(?!<commit-message>).)*?)<\/commit-message>/gis;
const FENCED = /^```\w*\n(.*)\n```$/s;
// Sentences and introductions, such as "All tests pass now. Here is a summary:".
const NO_SUBJECT = /[.:!?]$|[.!?] \p{Lu}|^(?:summary|done|changes)$/iu;

/** Returns the part of a prompt that asks for the commit's message. */
export function askForCommitMessage({ subjects = [] }: Partial<Conventions> = {}): string {
  const request = `If you changed files, say in your last message what you did, and end it with the commit message for the whole change between <commit-message> and </commit-message>: a subject of at most ${SUBJECT_LENGTH} characters, an empty line, and why the change is needed.`;
  if (subjects.length === 0) return request;
  return `${request} Follow the style of the log, whose latest subjects are:\n${subjects.map((each) => `- ${each}`).join('\n')}`;
}

/** Returns the part of a prompt that names the folder in which the task was given, if that is not the root. */
export function describeSubfolder({ subfolder = '' }: Partial<Conventions> = {}): string | false {
  return (
    subfolder !== '' &&
    `The task was given in the folder ${subfolder} of the repository, so its paths may be relative to that folder.`
  );
}

export function marksCommitMessage(text: string): boolean {
  return text.search(MARKED) >= 0;
}

/**
 * Splits an agent's last message into the commit's message and a summary for the reviewer. If the agent marked no
 * message, all of it is one, and the task replaces a first line that is no subject.
 */
export function readCommitMessage(text: string, task: string): { readonly message: string; readonly summary: string } {
  const marked = [...text.matchAll(MARKED)].at(-1)?.[1]?.trim().replace(FENCED, '$1').trim() ?? '';
  const summary = text
    .replaceAll(MARKED, '')
    .replaceAll(/^```\w*\n\s*```$/gm, '')
    .trim();
  const [first = '', ...rest] = (marked || summary).split('\n');
  const body = rest.join('\n').trim();
  if (marked !== '') return { message: `${first.trim()}\n\n${body}`.trim(), summary: summary || body };
  const subject = first.replaceAll(/^[#*`\s]+|[*`\s]+$/g, '');
  const isSubject = subject !== '' && subject.length <= SUBJECT_LENGTH && !NO_SUBJECT.test(subject);
  const title = isSubject ? subject : truncate(task.trim().split('\n')[0] ?? '', SUBJECT_LENGTH);
  return { message: `${title}\n\n${isSubject ? body : summary}`.trim(), summary };
}
