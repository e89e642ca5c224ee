// The agent. It can't pay, so it proposes the refund and waits for the outcome. Yours would ask a model first.
import { done, fail, propose, readPacket } from 'mandate/agent';

const { runId } = await readPacket();

const { outcome, reason } = await propose({
  action: { kind: 'refund', target: { order: runId }, payload: { amount: 900 } },
});
if (outcome === 'completed') done('refunded the order');
else fail('NotRefunded', reason ?? outcome);
