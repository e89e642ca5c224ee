import { randomUUID } from 'node:crypto';
import type { Calls } from '../../../src/integrations/calls/gate.ts';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { ToolCall } from '../../../src/contract/call/call.ts';
import { actionWorkflowId } from '../../../src/contract/ids.ts';
import { createCallsOn } from '../call-deps.ts';
import { castVote } from '../cast-vote.ts';
import type { Path } from './path.ts';

interface Claimed {
  readonly id: string;
  readonly attempt: string;
  readonly calls: Calls;
  readonly client: Client;
}

/** Asks about a call, approves it and claims it. */
function claimed(end: (call: Claimed) => Promise<unknown>): Path {
  return async ({ mandate }) => {
    const [calls, client, attempt] = [createCallsOn(mandate), createMandate(mandate.client), randomUUID()];
    const call = ToolCall.parse({ session: randomUUID(), tool: 'refund', input: { amount: 90 }, attempt });
    const { id = '' } = await calls.govern('support', call);
    await castVote(client, id, { by: 'ana', verdict: 'approve' });
    await calls.govern('support', call);
    await end({ id, attempt, calls, client });
    const handle = mandate.client.workflow.getHandle(actionWorkflowId(id));
    await handle.result();
    return [handle];
  };
}

export const CALLS: Record<string, Path> = {
  'call-reported': claimed(({ id, attempt, calls }) => calls.report('support', id, { attempt, outcome: 'happened' })),
  'call-reconciled': claimed(async ({ id, attempt, calls, client }) => {
    await calls.report('support', id, { attempt, outcome: 'unknown' });
    await client.reconcile(id, { by: 'ana', outcome: 'happened' });
  }),
};
