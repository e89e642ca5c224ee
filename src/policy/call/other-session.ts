// A key is shared by all sessions of an agent, so one customer's chat can find another's action. It learns how that
// action stands. The result, the error and what approvers or operators wrote stay with the session that they're about.

import type { CallAnswer } from '../../contract/call/call.ts';
import type { CallRequest } from './call-request.ts';
import { hasEndedWithdrawn } from './call-status.ts';
import { NO_OTHER_WAY, TELL_FAILURE } from './model-messages.ts';

export const REQUESTED_ELSEWHERE = 'It was requested in another conversation, so the details are not available here.';
export const TELL_DONE_ELSEWHERE = 'Tell the user only that it has already run, and was not repeated.';

/** Returns what another session may know of the answer that the action's own session gets. */
export function withholdOutcome(answer: CallAnswer, action: CallRequest): CallAnswer {
  const id = action.requestId;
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
