import { fileURLToPath } from 'node:url';
import { createMandate } from '../../src/client.ts';
import { ToolCall } from '../../src/contract/call/call.ts';
import { issueAgentKey } from './agent-key.ts';
import { createCallsOn } from './call-deps.ts';
import { castVote } from './cast-vote.ts';
import type { Mandate } from './mandate.ts';

const EXAMPLE = new URL('../../examples/operations/', import.meta.url);

/** Makes the calls of the operations assistant, and returns the paths of their requests. */
export async function fillOperations(world: Mandate): Promise<Readonly<Record<string, string>>> {
  const { CALLS, correct } = await import(new URL('model.mjs', EXAMPLE).href);
  await issueAgentKey(world.store, 'operations');
  const calls = createCallsOn(world, fileURLToPath(new URL('mandate.rules.yaml', EXAMPLE)));
  const ask = async (tool: string, more = {}): Promise<string> => {
    const call = ToolCall.parse({ session: 'renewal-1', tool, input: CALLS[tool], ...more });
    return (await calls.govern('operations', call)).id ?? '';
  };

  const reason = 'Request changes: That is more than we can give. Offer 10%.';
  await castVote(createMandate(world.client), await ask('send_email'), { by: 'ana', verdict: 'reject', reason });
  const account = { stage: 'active', seats: 40, owner: 'gus', auto_renew: false };
  return {
    email: `/requests/${await ask('send_email', { input: correct(CALLS.send_email, reason) })}`,
    record: `/requests/${await ask('update_account', { context: { account } })}`,
    sql: `/requests/${await ask('run_sql')}`,
  };
}
