import { z } from 'zod';
import { cleanComment } from '../policy/pull-request/clean-text.ts';
import type { Discussion, PullRequestFacts } from '../policy/pull-request/feedback.ts';
import { countText } from '../policy/review/phrases.ts';
import { nameSome } from '../git/base.ts';
import { Authored, namePull, type Pull } from './pull.ts';
import { catchRefusal, GitHubRefusal, type GitHubReader } from './reader.ts';
import { findTrusted, loginOf } from './writers.ts';

const Id = z.union([z.number(), z.bigint()]);
const LineComment = Authored.extend({
  id: Id,
  node_id: z.string(),
  in_reply_to_id: Id.nullish(),
  path: z.string(),
  /** Null if the line has changed since. */
  line: z.int().nullish(),
  start_line: z.int().nullish(),
  original_line: z.int().nullish(),
  side: z.string().nullish(),
  diff_hunk: z.string().nullish(),
  updated_at: z.string(),
});
type LineComment = z.infer<typeof LineComment>;
const PullReview = Authored.extend({ state: z.string(), submitted_at: z.string().nullish() });
type PullReview = z.infer<typeof PullReview>;
const IssueComment = Authored.extend({ updated_at: z.string() });
const Commit = z.object({ committer: z.object({ date: z.string() }) });
const ThreadState = z.object({
  isResolved: z.boolean(),
  comments: z.object({ nodes: z.array(z.object({ id: z.string() }).nullable()) }),
});

/** A discussion with the comments of all accounts. */
interface Unfiltered extends Omit<Discussion, 'comments'> {
  readonly texts: readonly Authored[];
  readonly time: string;
}

/** Returns the description and the unresolved comments of a pull request, without those of strangers. */
export async function readComments(
  github: GitHubReader,
  pull: Pull,
  named: readonly string[],
): Promise<Omit<PullRequestFacts, 'failed'>> {
  const name = namePull(pull);
  const [repo, { number }] = [`/repos/${name.repo}`, name];
  const lines = await github.list('the comments on lines', `${repo}/pulls/${number}/comments`, z.array(LineComment));
  const reviews = await github.list('the reviews', `${repo}/pulls/${number}/reviews`, z.array(PullReview));
  const general = await github.list('the comments', `${repo}/issues/${number}/comments`, z.array(IssueComment));
  // Only the GraphQL API says whether a thread is resolved.
  const selection = 'isResolved comments(first: 1) { nodes { id } }';
  const states =
    lines.length === 0 ? [] : await catchRefusal(github.listNodes(name, 'reviewThreads', selection, ThreadState));
  const resolved = (states instanceof GitHubRefusal ? [] : states).flatMap(({ isResolved, comments }) =>
    isResolved ? (comments.nodes[0]?.id ?? []) : [],
  );
  // Other comments cannot be resolved, so they count as open until a commit follows them.
  const head = await catchRefusal(github.get('the last commit', `${repo}/git/commits/${pull.head.sha}`, Commit));
  const isNew = (time: string): boolean =>
    head instanceof GitHubRefusal || Date.parse(time) >= Date.parse(head.committer.date);
  const all: Unfiltered[] = [
    ...groupThreads(lines, new Set(resolved)),
    ...selectReviews(reviews, isNew),
    ...general.map((each) => ({
      place: 'Comment',
      texts: [each],
      time: each.updated_at,
      isOpen: isNew(each.updated_at),
    })),
  ].sort((a, b) => a.time.localeCompare(b.time));

  const written = new Set(all.flatMap(({ texts }) => texts).filter(({ body }) => cleanComment(body ?? '') !== ''));
  const trusted = await findTrusted(github, name, [pull, ...written], named);
  const isTrusted = (text: Authored): boolean => trusted.has(loginOf(text));
  const discussions = all.flatMap(({ texts, time: _time, ...discussion }) => {
    const kept = texts.filter((text) => written.has(text) && isTrusted(text));
    const comments = kept.map((text) => ({ author: loginOf(text), body: text.body ?? '' }));
    return comments.length === 0 ? [] : [{ ...discussion, comments }];
  });
  const strangers = [...written].filter((text) => !isTrusted(text)).map(loginOf);
  const leftOut = [
    !isTrusted(pull) && `the description by ${loginOf(pull)} (no known write access)`,
    strangers.length > 0 &&
      `${countText(strangers.length, 'comment')} by ${nameSome([...new Set(strangers)])} (no known write access)`,
    states instanceof GitHubRefusal && `which threads are resolved, so all count as open (${states.answer})`,
  ];
  return {
    description: isTrusted(pull) ? `# ${pull.title}\n\n${pull.body ?? ''}` : undefined,
    discussions,
    leftOut: leftOut.filter((each) => each !== false),
  };
}

/** `resolved` has the node ids of the comments that start resolved threads. */
function groupThreads(comments: readonly LineComment[], resolved: ReadonlySet<string>): Unfiltered[] {
  const threads = new Map<string, [LineComment, ...LineComment[]]>();
  for (const comment of comments) {
    const id = String(comment.in_reply_to_id ?? comment.id);
    threads.set(id, [...(threads.get(id) ?? []), comment] as [LineComment, ...LineComment[]]);
  }
  return [...threads.values()]
    .filter((texts) => !texts.some(({ node_id }) => resolved.has(node_id)))
    .map((texts) => ({
      place: namePlace(texts[0]),
      hunk: texts[0].diff_hunk ?? undefined,
      texts,
      time: texts.at(-1)?.updated_at ?? '',
      isOpen: true,
    }));
}

function namePlace({ path, line, start_line, original_line, side }: LineComment): string {
  if (!line) return original_line ? `${path}, line ${original_line} of an earlier commit` : path;
  const lines = start_line && start_line !== line ? `lines ${start_line} to ${line}` : `line ${line}`;
  return `${path}, ${lines}${side === 'LEFT' ? ' of the base' : ''}`;
}

/** A reviewer's approval settles that reviewer's earlier reviews. A request for changes stays open until then. */
function selectReviews(reviews: readonly PullReview[], isNew: (time: string) => boolean): Unfiltered[] {
  return reviews.flatMap((review, index) => {
    const { state, submitted_at: time } = review;
    const isSettled = reviews
      .slice(index + 1)
      .some((each) => each.state === 'APPROVED' && loginOf(each) === loginOf(review));
    if (!time || isSettled || state === 'DISMISSED') return [];
    const place = { CHANGES_REQUESTED: 'Review that requests changes', APPROVED: 'Approval' }[state] ?? 'Review';
    const isOpen = state === 'CHANGES_REQUESTED' || (state !== 'APPROVED' && isNew(time));
    return [{ place, texts: [review], time, isOpen }];
  });
}
