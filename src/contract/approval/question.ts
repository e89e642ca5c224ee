import type { Action } from '../action.ts';

/** Added to the target of a finding's request, where it outlasts retention. */
export const EXPECTS_ANSWER = { expects: 'answer' } as const;

/** Returns whether a request is an agent's question. The reason of a vote to approve is its answer, and permits nothing. */
export function isQuestionAction(action: Action | undefined): boolean {
  return action?.kind === 'finding' && action.target['expects'] === EXPECTS_ANSWER.expects;
}

/** Returns the field that marks a question in ledger entries and lists. */
export function markQuestion(action: Action): { isQuestion?: true } {
  return isQuestionAction(action) ? { isQuestion: true } : {};
}
