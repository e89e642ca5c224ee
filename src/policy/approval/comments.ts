import type { ApproverComment } from '../../contract/agent/protocol.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { describeVote } from '../review/requested-changes.ts';
import type { ApprovalQuestion } from './request-state.ts';
import { listValidVotes, type ApprovalState } from './state.ts';

// For all comments on one request. Each of 200 approvers may write 10,000 characters, which Temporal couldn't carry.
const MAX_CHARACTERS = 30_000;
// Some decisions need a reason, so other people's comments mustn't use up all the room.
const MIN_ROOM = 500;

/** Returns the comments that a run's agent may read, oldest first. Undefined if there are none. */
export function listSharedComments(question: ApprovalQuestion | undefined): ApproverComment[] | undefined {
  if (question?.sharesComments !== true || question.rejectedIn !== undefined) return undefined;
  const { approval } = question;
  // An edit clears the earlier votes, and a restore only recovers the valid ones.
  const votes = [...approval.accepted.map(({ decision }) => decision), ...listValidVotes(approval)];
  const written = votes.flatMap(({ by, verdict, reason = '' }) => (reason.trim() ? { by, verdict, text: reason } : []));
  const comments = [...new Map(written.map((comment) => [JSON.stringify(comment), comment])).values()];
  if (comments.length === 0) return undefined;

  return comments.map((comment) => ({ ...comment, text: redactSecrets(comment.text) }));
}

/** Returns why a comment can't be added to those that an agent will read, which are never cut. */
export function validateCommentLength({ accepted }: ApprovalState, comment = ''): string | undefined {
  const used = accepted.reduce((sum, { decision }) => sum + (decision.reason?.length ?? 0), 0);
  const room = Math.max(MAX_CHARACTERS - used, MIN_ROOM);
  if (comment.length <= room) return undefined;
  return `reason: has ${comment.length} characters, but the other comments on this request only leave room for ${room}; shorten it, and decide again`;
}

/** Returns, for example, `lea approved the plan, and wrote: "OK, but leave Payroll"`. */
export function quoteComment({ by, verdict, text }: ApproverComment, subject: string): string {
  const { verb, reason } = describeVote({ verdict, reason: text });
  const verbs: Partial<Record<typeof verb, string>> = {
    rejected: 'voted against',
    'requested changes': 'asked for changes to',
  };
  return `${by} ${verbs[verb] ?? verb} ${subject}, and wrote: ${JSON.stringify(reason)}`;
}

const CHANGES_NOTHING = "A comment doesn't change what you approve.";

/** What a form says about the comment on an approval, by its reader. */
export const COMMENT_NOTES = {
  agent: `The agent will read your comment. ${CHANGES_NOTHING}`,
  waitingAgent: `The agent will read your comment, unless it has already finished. ${CHANGES_NOTHING}`,
  answer: "The agent and the plan's approvers will read your answer. It approves no action.",
  requester: `The requester can read your comment. ${CHANGES_NOTHING}`,
  people: `If you approve, the agent won't get your comment. ${CHANGES_NOTHING}`,
};

export function findCommentReader(item: InboxItem): keyof typeof COMMENT_NOTES {
  if (item.isQuestion) return 'answer';
  const isAction = item.workflowId === actionWorkflowId(item.requestId);
  if (item.sharesComments === true) return isAction ? 'waitingAgent' : 'agent';
  // An application that requests an approval gets the votes in its result, and may be an agent itself.
  return isAction || item.stage !== undefined ? 'people' : 'requester';
}

export function explainComment(item: InboxItem): string {
  return COMMENT_NOTES[findCommentReader(item)];
}
