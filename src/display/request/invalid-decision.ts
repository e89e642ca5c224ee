import type { DecisionAnswer } from '../../contract/approval/request.ts';

/** Completes a sentence such as "Not approved: ". Returns undefined for an answer without a code. */
export function explainInvalidDecision({ code, isQuestion }: DecisionAnswer): string | undefined {
  if (code === undefined) return undefined;
  switch (code) {
    case 'reason_missing':
      return isQuestion ? 'this question needs an answer.' : 'this request needs a reason.';
    case 'comment_too_long':
      return 'your comment is too long, together with the others on this request. Shorten it, and decide again.';
    case 'not_in_group':
      return "you aren't in any of the groups that must approve this, so you can only reject it.";
    case 'group_missing':
      return "you're in several of the groups that must approve this, so choose one on the request's page.";
    case 'edit_not_permitted':
      return "you changed a value that approvers can't change. Undo that, or reject the request.";
  }
}
