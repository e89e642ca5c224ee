import { actionWorkflowId } from '../../contract/ids.ts';
import type { OrderName } from '../../contract/orders.ts';
import { signalToContinue } from '../run/continue-run.ts';
import { applyRules } from './apply-rules.ts';
import { askAgain } from './ask-again.ts';
import { correct } from './correct.ts';
import type { OrderHandler } from './handler.ts';
import { changePause, orderAll } from './pause.ts';
import { orderAgent } from './revoke.ts';
import { takeBack } from './take-back.ts';

/** What each order does. */
export const HANDLERS: { readonly [Name in OrderName]: OrderHandler<Name> } = {
  askAgain: { apply: askAgain, forApprovers: true },
  takeBack: {
    async apply(order, store) {
      const answer = await takeBack(order, store);
      // The workflow ends with the rejection, so that Temporal has it for a restored database.
      if (answer.outcome === 'accepted') await signalToContinue(actionWorkflowId(order.requestId));
      return answer;
    },
    forApprovers: true,
  },
  correct: { apply: correct },
  orderAgent: { apply: orderAgent },
  // Only a worker can wake the runs after a stop.
  orderAll: { apply: orderAll, isDirect: ({ order }) => order === 'stop' },
  orderPause: { apply: changePause, isDirect: () => true },
  orderLimits: {
    async apply({ order, ...rest }, store) {
      if (order !== 'reset') return changePause({ order, ...rest }, store);
      const { tool, agent, by, reason, time: now } = rest;
      await store.limits.resetLimits({ tool, agent, by, reason, now });
      const message = `Reset the limits of ${tool ?? 'all'} actions${agent === undefined ? '' : ` of agent ${agent}`}.`;
      return { outcome: 'accepted', message, changed: true, goesOn: [] };
    },
    isDirect: () => true,
  },
  orderRules: { apply: applyRules, isDirect: () => true },
};
