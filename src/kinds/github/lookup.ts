import { z } from 'zod';
import type { Draft } from '../../contract/dispatch/draft.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { LookUpResult } from '../define-kind.ts';
import { parseSafeUrl } from '../../lib/http/answer.ts';
import type { ProviderApi } from '../../lib/http/api.ts';

/** The headers of every request to GitHub. */
export const GITHUB = { accept: 'application/vnd.github+json', 'x-github-api-version': '2022-11-28' };

interface Issue {
  readonly repo: string;
  readonly issue: number;
}

const Comment = z.object({
  id: z.union([z.number(), z.bigint()]),
  html_url: z.unknown(),
  body: z.string().nullish(),
  user: z.object({ id: z.number() }).nullish(),
});
type Comment = z.infer<typeof Comment>;

// GitHub's maximum page size.
const PAGE = 100;
// 1,000 comments since the draft was created. A person searches more comments faster.
const MAX_PAGES = 10;
// The maximum difference between the clocks of the two machines.
const SKEW_MS = 3_600_000;

/**
 * Finds the comment with the draft's marker. Comments of other accounts do not count, because anyone can copy a marker.
 */
export async function findPostedComment(
  github: ProviderApi,
  draft: Draft,
  issue: Issue,
  signal: AbortSignal,
): Promise<LookUpResult> {
  const marked = await listCommentsWithMarker(github, draft, issue, signal);
  const name = `${issue.repo}#${issue.issue}`;
  if (marked.length === 0)
    return {
      unknown: `No comment of action ${draft.id} was found on ${name}. Check on GitHub whether the comment exists.`,
    };

  const me = await github.request('/user', { headers: GITHUB, signal });
  const user = z.object({ id: z.number() }).safeParse(me.data);
  if (me.status !== 200 || !user.success) {
    const urls = marked.map((comment) => parseSafeUrl(comment.html_url, github.token) ?? name).join(', ');
    return {
      unknown: `The comment ${urls} may be from action ${draft.id}, but GitHub did not name the account of the executor's token (${me.status}). Check who wrote the comment.`,
    };
  }
  const ours = marked.find((comment) => comment.user?.id === user.data.id);
  if (ours === undefined)
    return {
      unknown: `Another account wrote the comment on ${name} that claims to be from action ${draft.id}. Check on GitHub whether the executor's comment exists.`,
    };
  return { happened: createCommentReceipt(issue, ours, github.token) ?? { ...issue } };
}

/** Returns the receipt for a comment from GitHub, or undefined if the data is not a comment. */
export function createCommentReceipt({ repo, issue }: Issue, data: unknown, token: string): JsonObject | undefined {
  const comment = Comment.safeParse(data);
  const url = comment.success ? parseSafeUrl(comment.data.html_url, token) : undefined;
  if (!comment.success || url === undefined) return undefined;
  return { repo, issue, url, commentId: String(comment.data.id) };
}

// The maximum length of an action's id.
const MAX_ID = 100;

/** Returns the text that identifies a comment or pull request of Mandate. GitHub does not display it. */
export function createMarker(draftId: string): string {
  return `<!-- mandate:draft:${draftId} -->`;
}

export function prependMarker(body: string, draftId: string): string {
  // At the end, the marker would be visible if the body has an unclosed code fence.
  return `${createMarker(draftId)}\n\n${body}`;
}

/** The maximum number of characters that the marker adds to a comment. */
export const MAX_MARKER = prependMarker('', 'x'.repeat(MAX_ID)).length;

/** Returns whether a text contains the start of a marker, which only the executor may write. */
export function containsMarker(body: string): boolean {
  return /<!--\s*mandate:draft:/i.test(body);
}

export function getCommentsPath({ repo, issue }: Issue): string {
  return `/repos/${repo}/issues/${issue}/comments`;
}

async function listCommentsWithMarker(
  github: ProviderApi,
  draft: Draft,
  issue: Issue,
  signal: AbortSignal,
): Promise<Comment[]> {
  const name = `${issue.repo}#${issue.issue}`;
  const mark = createMarker(draft.id);
  const since = new Date(Date.parse(draft.createdAt) - SKEW_MS).toISOString();
  const found: Comment[] = [];
  for (let page = 1; page <= MAX_PAGES; page += 1) {
    // Pages are counted, because a response must not decide where the token is sent.
    const path = `${getCommentsPath(issue)}?per_page=${PAGE}&page=${page}&since=${since}`;
    const answer = await github.request(path, { headers: GITHUB, signal });
    const comments = z.array(Comment).safeParse(answer.data);
    if (answer.status !== 200 || !comments.success) {
      throw new Error(
        `The comments on ${name} cannot be read. Check MANDATE_GITHUB_TOKEN. GitHub answered: ${answer.status} ${answer.said}`,
      );
    }
    // Earlier versions put the marker at the end.
    found.push(...comments.data.filter(({ body }) => body?.startsWith(mark) || body?.trimEnd().endsWith(mark)));
    if (!/\brel="next"/.test(answer.header('link') ?? '')) return found;
  }
  throw new Error(
    `${name} has too many comments since ${since} to search. Look for the comment of action ${draft.id} yourself.`,
  );
}
