import type { DraftStatus, ReconcileAnswer } from '../../contract/dispatch/dispatch.ts';
import { requestPath } from '../approval/request-summary.ts';
import type { PageRefusal } from '../frame/message.tsx';
import { PLAIN_ORDER_WORDS, type OrderWords } from '../frame/order-notice.tsx';

/** Returns what the page says after someone has reported whether an action happened. */
export function wordReconciliation(actionId: string): OrderWords<ReconcileAnswer> {
  const link = { href: requestPath(actionId), label: 'Open the action' };
  return {
    accepted: 'Recorded.',
    Invalid: PLAIN_ORDER_WORDS.Invalid,
    AlreadySettled: ({ status }) => ({ text: `Nothing was recorded, because ${describeSettled(status)}.`, link }),
    NotUnknown: explainObjection,
  };
}

function describeSettled(status: DraftStatus): string {
  if (status === 'completed') return 'this action is already recorded as done';
  if (status === 'completed_with_error') return 'this action is already recorded as failed or not done';
  if (status === 'needs_reconciliation')
    return 'this action returned an error, and an approver decides whether it runs again';
  return 'this action has ended without running';
}

function explainObjection(answer: ReconcileAnswer): PageRefusal {
  if ('hasSucceeded' in answer)
    return {
      text: 'Nothing was recorded, because Mandate has found that this action happened.',
      detail: answer.message,
    };
  if ('isActivityOpen' in answer)
    return {
      text: "Nothing was recorded, because this action hasn't ended and may still happen. Wait for its result, or confirm below that it can't run any more.",
      detail: answer.message,
    };
  return {
    text: "Nothing was recorded, because this action isn't waiting for an answer right now. If it's still listed below, try again in a minute.",
  };
}
