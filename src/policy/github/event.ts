import { z } from 'zod';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { SubjectState } from './subject.ts';

// Objects are loose, because pipelines may use every field of an event.
const Account = z.looseObject({ login: z.string(), type: z.string().optional() });
const Repository = z.looseObject({ full_name: z.string().regex(/^[\w.-]+\/[\w.-]+$/) });
const Sha = z.string().regex(/^[0-9a-f]{40,64}$/);
const Written = z.looseObject({
  number: z.number().optional(),
  state: z.string().optional(),
  body: z.string().nullish(),
  // Null for a deleted account.
  user: Account.nullish(),
  author_association: z.string(),
  updated_at: z.string().optional(),
});

/** The payload of a delivery. */
export const EventPayload = z.looseObject({
  action: z.string().optional(),
  repository: Repository.extend({ pushed_at: z.union([z.number(), z.string()]).nullish() }),
  sender: Account,
  comment: Written.optional(),
  issue: Written.optional(),
  pull_request: Written.extend({
    base: z.looseObject({ ref: z.string().optional() }).optional(),
    head: z.looseObject({ sha: Sha, repo: Repository.nullish() }),
  }).optional(),
  release: z.looseObject({ id: z.number().optional() }).optional(),
  ref: z.string().optional(),
  before: Sha.optional(),
  after: Sha.optional(),
  created: z.boolean().optional(),
  deleted: z.boolean().optional(),
  commits: z.array(z.unknown()).optional(),
  head_commit: z.looseObject({ id: Sha.optional() }).nullish(),
});
export type EventPayload = z.infer<typeof EventPayload>;

/** Returns whether a push deletes its branch or tag. */
export function isDeletion({ deleted, after = '' }: EventPayload): boolean {
  return deleted === true || /^0+$/.test(after);
}

/** Returns the commit that an event is about, if any. */
export function findCommit(event: EventPayload): string | undefined {
  if (isDeletion(event)) return undefined;
  // For an annotated tag, `after` is the tag and not its commit.
  const tagged = event.ref?.startsWith('refs/tags/') ? event.head_commit?.id : undefined;
  return event.pull_request?.head.sha ?? tagged ?? event.after;
}

/** Returns the logins of the sender and of the author of the pull request or issue. */
export function listLogins({ sender, pull_request, issue }: EventPayload): string[] {
  const author = (pull_request ?? issue)?.user ?? sender;
  return [...new Set([sender.login, author.login])];
}

const CLOSING_ACTIONS: readonly unknown[] = ['closed', 'deleted', 'transferred', 'unpublished'];

/** Returns the state of the pull request, issue, release, branch or tag at the time of an event. */
export function readSubject(event: EventPayload): SubjectState | undefined {
  const { action, repository, comment, release, ref, before: previousSha } = event;
  const repo = repository.full_name.toLowerCase();
  const commits = omitUndefined({ sha: findCommit(event), previousSha });
  // The action of a comment's event is about the comment.
  const isClosing = comment === undefined && CLOSING_ACTIONS.includes(action);
  const { number, state, updated_at } = event.pull_request ?? event.issue ?? {};
  if (number !== undefined)
    return { id: `${repo}#${number}`, isClosed: isClosing || state === 'closed', ...commits, ...readTime(updated_at) };
  if (release?.id !== undefined) return { id: `${repo} release ${release.id}`, isClosed: isClosing };
  if (ref === undefined) return undefined;
  return { id: `${repo} ${ref}`, isClosed: isDeletion(event), ...commits, ...readTime(repository.pushed_at) };
}

/** Pushes have seconds since 1970, other events ISO 8601. */
function readTime(time: number | string | null | undefined): Pick<SubjectState, 'changedAt'> {
  const date = new Date(typeof time === 'number' ? time * 1_000 : (time ?? Number.NaN));
  return Number.isNaN(date.getTime()) ? {} : { changedAt: date.toISOString() };
}
