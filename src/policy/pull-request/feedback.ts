import type { PullRequestFeedback } from '../../contract/run/pipeline.ts';
import { truncate } from '../../contract/text.ts';
import { countText } from '../review/phrases.ts';
import { cleanComment, cleanLog, cleanPlainText } from './clean-text.ts';

/** A thread on a line, a review, or a comment in the conversation. It has only the comments of trusted accounts. */
export interface Discussion {
  /** Such as `cart.js, line 12`. */
  readonly place: string;
  /** The part of the diff that ends with that line. */
  readonly hunk?: string | undefined;
  readonly comments: readonly { readonly author: string; readonly body: string }[];
  /** False if a later commit may have answered it. */
  readonly isOpen: boolean;
}

export interface FailedCheck {
  readonly name: string;
  /** The result, the failed steps or the check's own summary. */
  readonly detail: string;
  /** The end of its log. */
  readonly log?: string | undefined;
}

/** What Mandate has read about a pull request. */
export interface PullRequestFacts {
  /** Its title and description, if its author is trusted. */
  readonly description: string | undefined;
  /** Oldest first. */
  readonly discussions: readonly Discussion[];
  readonly failed: readonly FailedCheck[];
  /** What could not or must not be read, as phrases. */
  readonly leftOut: readonly string[];
}

type FeedbackFile = PullRequestFeedback['files'][number];

interface Composed {
  readonly files: FeedbackFile[];
  /** The numbers of open comments and failed checks, as phrases. Empty if there are none. */
  readonly open: readonly string[];
  readonly leftOut: readonly string[];
}

// The files are part of the run's input, which Temporal limits, and have to fit into a model's context.
const MAX_BYTES = { comments: 120_000, logs: 64_000, log: 16_000 };
const MAX_CHARACTERS = { description: 12_000, comment: 8_000, detail: 600, name: 200, hunk: 800, title: 4_000 };
const MAX_CHECKS = 30;
const HUNK_LINES = 6;
const NAMED_CHECKS = 5;
// What `{{` costs once it is escaped for a pipeline.
const BRACES_BYTES = 20;

/** Turns the facts about a pull request into the files for an agent. Says what did not fit. */
export function composeFeedback({ description, discussions, failed, leftOut: unread }: PullRequestFacts): Composed {
  const [comments, checks] = [composeComments(discussions), composeChecks(failed)];
  const leftOut = [...unread, ...comments.leftOut, ...checks.leftOut].map(cleanPlainText);
  const files = [
    description !== undefined && {
      name: 'description.txt',
      title: "the pull request's description, as background",
      text: `${shorten(cleanComment(description), MAX_CHARACTERS.description)}\n`,
    },
    ...comments.files,
    ...checks.files,
    leftOut.length > 0 && {
      name: 'left-out.txt',
      title: `a note that it lacks ${shorten(leftOut.join('; '), MAX_CHARACTERS.title)}`,
      text: `# Left out\n\n${leftOut.map((each) => `- ${each}\n`).join('')}`,
    },
  ];
  return { files: files.filter((file) => file !== false), open: [...comments.open, ...checks.open], leftOut };
}

function composeComments(discussions: readonly Discussion[]): Composed {
  const all = discussions.map((each) => ({ ...each, text: formatDiscussion(each) }));
  const count = (some: readonly Discussion[]): number => some.reduce((sum, { comments }) => sum + comments.length, 0);
  // What is open goes first, and of that the latest.
  const byImportance = all.toReversed().sort((a, b) => Number(b.isOpen) - Number(a.isOpen));
  let bytes = 0;
  const kept = new Set(byImportance.filter(({ text }) => (bytes += measure(text)) <= MAX_BYTES.comments));
  const select = (isOpen: boolean): typeof all => all.filter((each) => kept.has(each) && each.isOpen === isOpen);
  const [open, earlier] = [select(true), select(false)];
  const sections = [
    open.length > 0 && '# Open comments',
    ...open.map(({ text }) => text),
    earlier.length > 0 && '# Earlier comments\n\nLater commits may have answered these.',
    ...earlier.map(({ text }) => text),
  ];
  const title = [
    open.length > 0 && countText(count(open), 'open comment'),
    earlier.length > 0 && countText(count(earlier), 'earlier comment'),
  ].filter(Boolean);
  const dropped = count(all) - count([...kept]);
  const long = [...kept].flatMap(({ comments }) => comments.filter(({ body }) => isTooLong(body))).length;
  const allOpen = count(all.filter(({ isOpen }) => isOpen));
  return {
    files:
      kept.size === 0
        ? []
        : [{ name: 'comments.txt', title: title.join(' and '), text: `${sections.filter(Boolean).join('\n\n')}\n` }],
    open: allOpen === 0 ? [] : [countText(allOpen, 'open comment')],
    leftOut: [
      dropped > 0 && `${countText(dropped, 'older comment')}, which did not fit`,
      long > 0 && `the end of ${countText(long, 'long comment')}`,
    ].filter((each) => each !== false),
  };
}

function isTooLong(body: string): boolean {
  return body.length > MAX_CHARACTERS.comment && cleanComment(body).length > MAX_CHARACTERS.comment;
}

function formatDiscussion({ place, hunk, comments }: Discussion): string {
  const lines = hunk?.split('\n').slice(-HUNK_LINES).join('\n');
  return [
    `## ${toLine(place, MAX_CHARACTERS.hunk)}`,
    lines && indent(shorten(cleanPlainText(lines), MAX_CHARACTERS.hunk)),
    ...comments.map(({ author, body }) => `${author} wrote:\n${shorten(cleanComment(body), MAX_CHARACTERS.comment)}`),
  ]
    .filter(Boolean)
    .join('\n\n');
}

function composeChecks(failed: readonly FailedCheck[]): Composed {
  if (failed.length === 0) return { files: [], open: [], leftOut: [] };
  const listed = failed.slice(0, MAX_CHECKS);
  const share = MAX_BYTES.logs / listed.filter(({ log }) => log !== undefined).length;
  const logs = listed.map(({ log }) => (log === undefined ? undefined : fitLog(log, Math.min(share, MAX_BYTES.log))));
  const names = listed.map(({ name }) => toLine(name, MAX_CHARACTERS.name));
  const sections = listed.map(({ detail }, index) => {
    const log = logs[index];
    const end = log === undefined ? '' : `\n\n${log.isCut ? 'The end of its log' : 'Its log'}:\n\n${indent(log.text)}`;
    return `## ${names[index]}\n\n${toLine(cleanComment(detail), MAX_CHARACTERS.detail)}${end}`;
  });
  const counted = countText(failed.length, 'failed check');
  const title = `${counted} (${names.slice(0, NAMED_CHECKS).join(', ')}${failed.length > NAMED_CHECKS ? ', ...' : ''})`;
  const cut = logs.filter((log) => log?.isCut).length;
  return {
    files: [{ name: 'checks.txt', title, text: `# Failed checks\n\n${sections.join('\n\n')}\n` }],
    open: [counted],
    leftOut: [
      failed.length > MAX_CHECKS && `${countText(failed.length - MAX_CHECKS, 'failed check')}, which did not fit`,
      cut > 0 && `the beginning of ${countText(cut, 'long log')}`,
    ].filter((each) => each !== false),
  };
}

function fitLog(log: string, maxBytes: number): ReturnType<typeof cleanLog> {
  for (let bytes = Math.floor(maxBytes); ; bytes = Math.floor(bytes * 0.8)) {
    const cleaned = cleanLog(log, bytes);
    if (measure(indent(cleaned.text)) <= maxBytes) return cleaned;
  }
}

/** Returns the size of a text in a pipeline. */
function measure(text: string): number {
  return Buffer.byteLength(JSON.stringify(text)) + BRACES_BYTES * (text.split('{{').length - 1);
}

/** Indented lines cannot pass for a heading or a comment. */
function indent(text: string): string {
  return text.replaceAll(/^/gm, '    ');
}

function toLine(text: string, maxCharacters: number): string {
  return shorten(cleanPlainText(text).replaceAll(/\s+/g, ' '), maxCharacters);
}

function shorten(text: string, maxCharacters: number): string {
  return text.length > maxCharacters ? `${truncate(text, maxCharacters)} [...]` : text;
}
