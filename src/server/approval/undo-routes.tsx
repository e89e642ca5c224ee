import { INCOMPLETE, runOrderWithNotice } from '../frame/message.tsx';
import { ordersOf } from '../orders.ts';
import type { Page } from '../routes.ts';
import { showRequest } from './show-request.tsx';

type Messages = Readonly<Record<string, string>>;

// An order's own message is written for the terminal, with IDs and commands.
const TAKE_BACK: Messages = {
  accepted: "You took back your approval. The agent won't carry this out.",
  Recorded: "You've asked to take back your approval. Check the result below.",
  unchanged: "There's nothing to take back, because this request has already ended without being carried out.",
  TooLate: "It's too late to take this back, because the agent has already used the approval.",
  NotAnApprover: 'Only someone who approved this request can take the approval back.',
  Invalid: 'This request has no approval that can be taken back.',
};

const ASK_AGAIN: Messages = {
  accepted: 'The agent can now ask for this again. If it does, it will need approval.',
  Recorded: 'Saved. The agent can ask again once Mandate has processed your change.',
  unchanged: 'The agent can already ask for this again.',
  NotAnApprover: 'Someone else has rejected this, and only they can let the agent ask again.',
};

const CORRECT: Messages = {
  accepted: "Recorded that this didn't happen.",
  Recorded: 'Saved. The correction applies once Mandate has processed it.',
  unchanged: 'This was already corrected.',
};

/** Adds the forms that undo an approval, a rejection or a wrong outcome. */
export function addUndoRoutes(app: Page): void {
  app.post('/requests/:id/correct', async (context) => {
    const options = context.get('options');
    const requestId = context.req.param('id');
    const { receipt, reason } = await context.req.parseBody();
    if (typeof receipt !== 'string' || typeof reason !== 'string')
      return showRequest(context, options, requestId, INCOMPLETE);
    const reply = await runOrderWithNotice(async () => {
      const { outcome, message } = await ordersOf(context.get('session'), options).correct({
        requestId,
        receipt,
        reason,
      });
      return { outcome, message: CORRECT[outcome] ?? message };
    });
    return showRequest(context, options, requestId, reply);
  });

  for (const [path, order, messages] of [
    ['take-back', 'takeBack', TAKE_BACK],
    ['ask-again', 'askAgain', ASK_AGAIN],
  ] as const) {
    app.post(`/requests/:id/${path}`, async (context) => {
      const options = context.get('options');
      const requestId = context.req.param('id');
      const reply = await runOrderWithNotice(async () => {
        const { outcome, message } = await ordersOf(context.get('session'), options)[order]({ requestId });
        return { outcome, message: messages[outcome] ?? message };
      });
      return showRequest(context, options, requestId, reply);
    });
  }
}
