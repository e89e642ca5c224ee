import { z } from 'zod';
import { groupBy } from '../../../values/group-by.ts';
import { namePull, type Pull } from './pull.ts';
import { catchRefusal, GitHubRefusal, type GitHubReader } from './reader.ts';
import {
  keepTrusted,
  PostedText,
  readConversation,
  type TrustedTexts,
  type UnfilteredDiscussion,
} from './trusted-texts.ts';
import { loginOf } from './writers.ts';

const Id = z.union([z.number(), z.bigint()]);
const LineComment = PostedText.extend({
  id: Id,
  in_reply_to_id: Id.nullish(),
  path: z.string(),
  /** Null if the line has changed since. */
  line: z.int().nullish(),
  start_line: z.int().nullish(),
  original_line: z.int().nullish(),
  side: z.string().nullish(),
  diff_hunk: z.string().nullish(),
  created_at: z.string(),
});
type LineComment = z.infer<typeof LineComment>;
const PullReview = PostedText.extend({ state: z.string(), submitted_at: z.string().nullish() });
type PullReview = z.infer<typeof PullReview>;
const ThreadState = z.object({
  isResolved: z.boolean(),
  comments: z.object({ nodes: z.array(z.object({ id: z.string() }).nullable()) }),
});

/** Says which comments count, and which are no longer open. */
export interface CommentQuery {
  /** Logins in lower case that count without write access. */
  readonly named: readonly string[];
  /** The versions of the comments that delivered tasks have seen. */
  readonly seen: readonly string[];
}

/** Returns the description and the unresolved comments of a pull request, without those of strangers. */
export async function readComments(github: GitHubReader, pull: Pull, query: CommentQuery): Promise<TrustedTexts> {
  const name = namePull(pull);
  const [repo, { number }] = [`/repos/${name.repo}`, name];
  const lines = await github.list('the inline comments', `${repo}/pulls/${number}/comments`, z.array(LineComment));
  const reviews = await github.list('the reviews', `${repo}/pulls/${number}/reviews`, z.array(PullReview));
  const general = await readConversation(github, name);
  // Only the GraphQL API says whether a thread is resolved.
  const selection = 'isResolved comments(first: 1) { nodes { id } }';
  const states =
    lines.length === 0 ? [] : await catchRefusal(github.listNodes(name, 'reviewThreads', selection, ThreadState));
  const resolved = (states instanceof GitHubRefusal ? [] : states).flatMap(({ isResolved, comments }) =>
    isResolved ? (comments.nodes[0]?.id ?? []) : [],
  );
  const all = [...groupThreads(lines, new Set(resolved)), ...selectReviews(reviews), ...general];
  all.sort((a, b) => a.time.localeCompare(b.time));
  const texts = await keepTrusted(github, pull, all, { ...query, repo: name.repo, origin: { ...name, isPull: true } });
  if (!(states instanceof GitHubRefusal)) return texts;
  const unknown = `which threads are resolved, so all are treated as unresolved (${states.answer})`;
  return { ...texts, leftOut: [...texts.leftOut, unknown] };
}

/** `resolved` has the node ids of the comments that start resolved threads. */
function groupThreads(comments: readonly LineComment[], resolved: ReadonlySet<string>): UnfilteredDiscussion[] {
  return groupBy(comments, (comment) => String(comment.in_reply_to_id ?? comment.id))
    .filter((texts) => !texts.some(({ node_id }) => resolved.has(node_id)))
    .map((texts) => ({
      place: namePlace(texts[0]),
      hunk: texts[0].diff_hunk ?? undefined,
      texts,
      time: texts.at(-1)?.created_at ?? '',
    }));
}

function namePlace({ path, line, start_line, original_line, side }: LineComment): string {
  if (!line) return original_line ? `${path}, line ${original_line} of an earlier commit` : path;
  const lines = start_line && start_line !== line ? `lines ${start_line} to ${line}` : `line ${line}`;
  return `${path}, ${lines}${side === 'LEFT' ? ' of the base' : ''}`;
}

/** A reviewer's approval settles that reviewer's earlier request for changes, but not the "rename this first" of an approval. */
function selectReviews(reviews: readonly PullReview[]): UnfilteredDiscussion[] {
  return reviews.flatMap((review, index) => {
    const { state, submitted_at: time } = review;
    const approvesLater = reviews
      .slice(index + 1)
      .some((each) => each.state === 'APPROVED' && loginOf(each) === loginOf(review));
    const isSettled = state === 'DISMISSED' || (state === 'CHANGES_REQUESTED' && approvesLater);
    // A review that is not submitted has no time.
    if (!time || isSettled) return [];
    const place = { CHANGES_REQUESTED: 'Review that requests changes', APPROVED: 'Approval' }[state] ?? 'Review';
    return [{ place, texts: [review], time }];
  });
}
