// Starts the governed run and decides with a plain Temporal client. Mandate's client library reads its progress.
import { userInfo } from 'node:os';
import { Client, Connection } from '@temporalio/client';
import { createMandate } from 'mandate';

/** @typedef {import('mandate').RunEvent} RunEvent */
/** @typedef {{ steps: { title: string }[], plan: { text: string }, skip: number[] }} Plan */

const RUN_ID = 'returns';
const APPROVER = findLoginName();

const pipeline = {
  name: 'refunds',
  workflow: 'refundOrders',
  objective: 'Refund the returned orders.',
  inputs: { returns: { type: 'list' } },
  actions: ['refund'],
  approvers: [APPROVER],
};
const returns = [
  { order: 'order-17', amount: 900 },
  { order: 'order-18', amount: 45 },
  { order: 'order-19', amount: 120 },
  { order: 'order-20', amount: 60 },
];

/** @param {string} address The Temporal server's host and port. */
export async function startRun(address) {
  const client = new Client({ connection: await Connection.connect({ address }) });
  const args = [{ pipeline, inputs: { returns }, requester: 'demo-shop' }];
  const run = await client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: RUN_ID, args });
  const mandate = createMandate(client);

  return {
    /**
     * @param {string} requestId
     * @param {'approve' | 'reject'} decision
     */
    decide: (requestId, decision) => run.signal(decision, { by: APPROVER, requestId, reason: 'decided in the demo' }),

    /** @returns {Promise<import('mandate').RunReport>} */
    readReport: () => run.result(),

    readProgress: () => mandate.show(RUN_ID),

    follow: () => mandate.follow(RUN_ID),

    /** @param {string} requestId */
    async readPlan(requestId) {
      const { action } = await mandate.request(requestId);
      return /** @type {Plan} */ (action.payload);
    },

    /**
     * Returns the next event of this type, or undefined if the run ends without one.
     * @template {RunEvent['type']} Type
     * @param {Type} type
     * @param {number} after The position of an earlier event.
     */
    async waitFor(type, after) {
      for await (const event of mandate.follow(RUN_ID, { after })) {
        if (event.type === type) return /** @type {Extract<RunEvent, { type: Type }>} */ (event);
      }
      return undefined;
    },
  };
}

/** The web UI signs you in under your login name. In a container, you may not have one. */
function findLoginName() {
  try {
    return userInfo().username;
  } catch {
    return 'you';
  }
}
