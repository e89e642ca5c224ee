// The agent. It cannot pay: it proposes the refund, and waits for the outcome. Yours would ask a model first.
import { done, fail, propose, readPacket } from 'mandate/agent';

const { runId } = await readPacket();
const amount = Number(process.argv[2]);

const { outcome, reason } = await propose({
  action: { kind: 'refund', target: { order: runId }, payload: { amount } },
});
if (outcome === 'completed') done('refunded the order');
else fail('NotRefunded', reason ?? outcome);
