import type { CallAnswer } from '../../../src/contract/call/call.ts';
import { hasEndedWithdrawn, type Action } from './actions.ts';
import { NO_OTHER_WAY, TELL_FAILURE } from './messages.ts';

export const REQUESTED_ELSEWHERE = 'It was requested in another conversation, so the details are not available here.';
export const TELL_DONE_ELSEWHERE = 'Tell the user only that it has already run, and was not repeated.';

/** Returns what a session may know of an action that it only shares through its key. */
export function withholdOutcome(answer: CallAnswer, action: Action): CallAnswer {
  const { id } = action;
  switch (answer.status) {
    case 'done': {
      const message = `Already ran: this call ran earlier, and was not run a second time. ${REQUESTED_ELSEWHERE} ${TELL_DONE_ELSEWHERE}`;
      return { status: 'done', id, at: answer.at, isReplay: false, message };
    }
    case 'unknown': {
      const message = `Outcome unknown. This may or may not have been done. ${REQUESTED_ELSEWHERE} Tell the user only that it is being checked, and ${NO_OTHER_WAY} (action ${id})`;
      return { status: 'unknown', id, error: REQUESTED_ELSEWHERE, message };
    }
    case 'rejected': {
      const message = `Not done: this call was declined. ${REQUESTED_ELSEWHERE} Tell the user that it was declined, and ${NO_OTHER_WAY}`;
      return { status: 'rejected', id, message };
    }
    case 'failed':
      if (hasEndedWithdrawn(action)) return answer;
      return {
        status: 'failed',
        id,
        message: `Not done: this call has failed. ${REQUESTED_ELSEWHERE} ${TELL_FAILURE}`,
      };
    default:
      return answer;
  }
}
