// Starts the governed run with a plain Temporal client, and follows its events with Mandate's client library.
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { createMandate } from 'mandate';

/** @typedef {import('mandate').RunEvent} RunEvent */

const RUN_ID = 'order-17';
const APPROVER = findLoginName();

const stage = {
  kind: 'agent',
  name: 'refund',
  agent: {
    id: 'support',
    command: [process.execPath, join(import.meta.dirname, 'agent.mjs')],
    objective: 'Refund the order.',
    // After a crash, the agent starts over and proposes again. Mandate recognizes the proposal.
    repeatable: true,
  },
  actions: [
    { kind: 'refund', approval: { approvers: [{ id: APPROVER }], timeoutSeconds: 86400, onTimeout: 'reject' } },
  ],
};
const input = { requester: 'demo-shop', pipeline: { name: 'return', stages: [stage] } };

/** @param {string} address The Temporal server's host and port. */
export async function startRun(address) {
  const client = new Client({ connection: await Connection.connect({ address }) });
  const run = await client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: RUN_ID, args: [input] });
  const mandate = createMandate(client);

  return {
    /** @returns {Promise<{ requestId: string, title: string }>} */
    async findRequest() {
      const [request] = await mandate.inbox();
      if (request === undefined) throw new Error('The run has no open request.');
      return request;
    },

    /**
     * @param {string} requestId
     * @param {'approve' | 'reject'} decision
     */
    decide: (requestId, decision) => run.signal(decision, { by: APPROVER, requestId, reason: 'decided in the demo' }),

    /**
     * Returns the run's events from its start, as soon as one has this type or the run has ended.
     * @param {RunEvent['type']} type
     * @returns {Promise<RunEvent[]>}
     */
    async readUntil(type) {
      const events = [];
      for await (const event of mandate.follow(RUN_ID)) {
        events.push(event);
        if (event.type === type) break;
      }
      return events;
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
