import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../../src/client.ts';
import type { Environment } from '../environment.ts';
import type { Random } from '../random.ts';
import { readRunEnd } from '../runs/read-end.ts';
import type { Tally } from '../tally.ts';
import { attendToRun, listCrmCalls } from './approver.ts';
import type { CustomerFacts } from './consistency.ts';
import { CLOSER, CRM_SERVERS, toCloserRequest } from './plan.ts';

const LOOK_MS = 500;
// Without disturbances. A run that takes longer is a fault.
const REST_MS = 240_000;

interface CustomerOptions {
  readonly random: Random;
  readonly tally: Tally;
  readonly leaving: AbortSignal;
}

/** Keeps two runs going on each server until `leaving`, and then waits for them to end. */
export async function closeCustomers(environment: Environment, options: CustomerOptions): Promise<CustomerFacts> {
  const { client, calls, store } = environment;
  const { random, leaving } = options;
  const runs: CustomerFacts['runs'][number][] = [];
  const ends: string[] = [];

  async function closeOne(server: string): Promise<void> {
    // With digits, the name would look like an invented ID.
    const customer = random.id().replaceAll(/\d/g, 'z');
    const id = `${CLOSER.name}-${customer}`;
    const start = () => createMandate(client).start(toCloserRequest(id, server, customer), { runId: id });
    while ((await calls.attempt('start a run', start)) === undefined) await sleep(LOOK_MS);

    let end = await readRunEnd(environment, id);
    for (let disturbedAtMs = Date.now(); end.status === 'open' && Date.now() < disturbedAtMs + REST_MS;) {
      await sleep(LOOK_MS);
      if (!leaving.aborted) disturbedAtMs = Date.now();
      await attendToRun(environment, id);
      end = await readRunEnd(environment, id);
    }
    runs.push({ id, customer, ...end });
    for (const { draft } of await store.requests.listStates({ run: id, limit: 100 }))
      if (draft !== undefined) ends.push(`${draft.request.action.kind}, ${draft.errorCause?.code ?? draft.status}`);
  }

  const closing = [...CRM_SERVERS, ...CRM_SERVERS].map(async (server) => {
    while (!leaving.aborted) await closeOne(server);
  });
  // The last runs may only reach their steps after the other disturbances have ended.
  const ended = new AbortController();
  const expiring = expireSessions(environment, { ...options, leaving: ended.signal });
  await Promise.all(closing).finally(() => ended.abort());
  await expiring;
  return { runs, calls: listCrmCalls(environment), ends };
}

/** Ends remote sessions between two calls, at most once for each tool and customer, so that no run uses up its plans. */
async function expireSessions({ crm }: Environment, { random, tally, leaving }: CustomerOptions): Promise<void> {
  const disturbed = new Set<string>();
  for (let seen = 0; !leaving.aborted; await sleep(20)) {
    for (const { session, customer, tool } of crm.calls.slice(seen)) {
      const call = `${tool} ${customer}`;
      if (tool === 'close' || disturbed.has(call) || !random.chance(tool === 'open' ? 0.8 : 0.2)) continue;
      disturbed.add(call);
      crm.sessions.delete(session);
      tally.count('MCP sessions expired');
    }
    seen = crm.calls.length;
  }
}
