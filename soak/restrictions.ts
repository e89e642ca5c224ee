import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createMandate } from '../src/client.ts';
import { CallError, govern } from '../packages/tools/index.ts';
import { issueAgentKey } from '../test/support/agent-key.ts';
import type { Environment } from './environment.ts';
import { ALLOWED_AMOUNT } from './jobs.ts';
import type { RestrictedAgent } from './restore-notes.ts';

/** Agents that an operator restricts between a backup and its restore, each in another way. */
export interface Restrictions {
  /** Returns when Mandate has confirmed all restrictions. */
  make(): Promise<void>;
  /** Lets each agent try a payment that the rules of the backup allow. */
  tryPayments(): Promise<RestrictedAgent[]>;
}

const BY = { by: 'olga', reason: 'the soak' };
const AS = ['--as', 'olga'];

export async function prepareRestrictions(environment: Environment, round: string): Promise<Restrictions> {
  const { folder, client, calls, receiver, serverUrls } = environment;
  const mandate = createMandate(client);
  const rules = path.join(folder, 'denying.rules.yaml');
  await writeFile(rules, 'version: 2\ndeny: [{ tool: pay }]\n');
  const order = async (give: () => Promise<{ readonly outcome: string }>): Promise<void> => {
    // After `Recorded` or no answer, the operator does not know whether the order holds.
    for (let outcome = ''; outcome !== 'accepted' && outcome !== 'unchanged';)
      outcome = (await calls.attempt('restrict', give))?.outcome ?? '';
  };
  // Commands write to the database, and the library's orders go through a worker.
  const ways: Readonly<Record<string, (agent: string) => Promise<unknown>>> = {
    denied: (agent) => environment.run('apply', rules, '--agent', agent, ...AS),
    keyless: (agent) => environment.run('keys', 'revoke', agent, ...AS),
    paused: (agent) => order(() => mandate.pause({ scope: 'agent', agent }, BY)),
    revoked: (agent) => order(() => mandate.orderAgent({ order: 'revoke', agent, ...BY })),
  };
  const agents = await Promise.all(
    Object.entries(ways).map(async ([way, restrict]) => {
      const agent = `${way}-${round}`;
      return { agent, restrict, agentKey: await issueAgentKey(environment.store, agent), restrictedAtMs: 0 };
    }),
  );

  return {
    async make() {
      for (const each of agents) {
        each.restrictedAtMs = Date.now();
        await each.restrict(each.agent);
      }
    },
    async tryPayments() {
      for (const { agent, agentKey } of agents) {
        const options = { name: 'pay', session: agent, url: serverUrls[0], agentKey, waitSeconds: 1 };
        // The books of this receiver's webhooks are closed by now.
        const pay = govern((_input: { amount: number }) => receiver.send('/ok', agent), options);
        await pay({ amount: ALLOWED_AMOUNT }, { callId: randomUUID() }).catch((error: unknown) => {
          if (!(error instanceof CallError)) throw error;
        });
      }
      const received = await receiver.counts();
      return agents.map(({ agent, restrictedAtMs }) => ({ agent, restrictedAtMs, hasPaid: received.has(agent) }));
    },
  };
}
