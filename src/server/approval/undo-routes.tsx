import type { OrderResult } from '../../contract/orders.ts';
import { INCOMPLETE, readReason } from '../frame/message.tsx';
import { giveOrderWithNotice, type OrderWords } from '../frame/order-notice.tsx';
import { refuseBlankReason } from '../frame/required-reason.tsx';
import { ordersOf } from '../orders.ts';
import type { Page } from '../routes.ts';
import { showRequest } from './show-request.tsx';

const TAKE_BACK: OrderWords<OrderResult<'takeBack'>> = {
  accepted: "You took back your approval. The agent won't carry this out.",
  Recorded: "You've asked to take back your approval. Check the result below.",
  unchanged: "There's nothing to take back, because this request has already ended without being carried out.",
  TooLate: "It's too late to take this back, because the agent has already used the approval.",
  NotAnApprover: 'Only someone who approved this request can take the approval back.',
  Invalid: 'This request has no approval that can be taken back.',
};

const ASK_AGAIN: OrderWords<OrderResult<'askAgain'>> = {
  accepted: 'The agent can now ask for this again. If it does, it will need approval.',
  Recorded: 'Saved. The agent can ask again once Mandate has processed your change.',
  unchanged: 'The agent can already ask for this again.',
  NotAnApprover: 'Someone else has rejected this, and only they can let the agent ask again.',
  Invalid: ({ message }) => ({ text: 'Nothing was changed. Reload the page and try again.', detail: message }),
};

const CORRECT: OrderWords<OrderResult<'correct'>> = {
  accepted: "Recorded that this didn't happen.",
  Recorded: 'Saved. The correction applies once Mandate has processed it.',
  unchanged: 'This was already corrected.',
  Invalid: ({ message }) => ({
    text: 'Nothing was corrected. Check the current result below, and give a reason of one line.',
    detail: message,
  }),
};

/** Adds the forms that undo an approval, a rejection or a wrong outcome. */
export function addUndoRoutes(app: Page): void {
  app.post('/requests/:id/correct', async (context) => {
    const options = context.get('options');
    const requestId = context.req.param('id');
    const { receipt, reason } = await context.req.parseBody();
    if (typeof receipt !== 'string' || typeof reason !== 'string')
      return showRequest(context, options, requestId, INCOMPLETE);
    const blank = refuseBlankReason(reason);
    if (blank !== undefined) return showRequest(context, options, requestId, blank);
    const orders = ordersOf(context.get('session'), options);
    const correction = { requestId, receipt, reason: readReason(reason) };
    const reply = await giveOrderWithNotice(context, () => orders.correct(correction), CORRECT);
    return showRequest(context, options, requestId, reply);
  });

  app.post('/requests/:id/take-back', async (context) => {
    const options = context.get('options');
    const requestId = context.req.param('id');
    const orders = ordersOf(context.get('session'), options);
    const reply = await giveOrderWithNotice(context, () => orders.takeBack({ requestId }), TAKE_BACK);
    return showRequest(context, options, requestId, reply);
  });

  app.post('/requests/:id/ask-again', async (context) => {
    const options = context.get('options');
    const requestId = context.req.param('id');
    const orders = ordersOf(context.get('session'), options);
    const reply = await giveOrderWithNotice(context, () => orders.askAgain({ requestId }), ASK_AGAIN);
    return showRequest(context, options, requestId, reply);
  });
}
