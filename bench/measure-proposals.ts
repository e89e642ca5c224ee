import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../src/client.ts';
import { getStoreLocation, readConfig } from '../src/config/config.ts';
import { openStore, type Store } from '../src/store/open.ts';
import { forEachAtOnce } from './actions.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { Services } from './workflow-agents/services.ts';
import { prepareWorkers, type Workers } from './workflow-agents/workers.ts';

const POLL_MS = 200;
const MAX_WAIT_MS = 600_000;

/** Compares the processor time per proposal when an agent makes a few at once, and when it makes many. */
export async function measureProposals(
  environment: BenchEnvironment,
  { few, many }: Size['workflowAgents'],
): Promise<Figure[]> {
  const store = await openStore(getStoreLocation(readConfig(environment.settings)));
  const services = new Services();
  let workers: Workers | undefined;
  try {
    await store.migrate();
    await services.listen();
    workers = await prepareWorkers(environment, services.url);
    const { measureProcessorMs } = workers;
    // Each size makes the same number of proposals in total.
    const measure = async (count: number): Promise<number> => {
      const before = await measureProcessorMs();
      for (let made = 0; made < many; made += count) await runProposals(count, environment, store, services);
      return ((await measureProcessorMs()) - before) / many;
    };
    await workers.start();
    // Warms the worker up.
    await measure(few);
    return [
      {
        name: `processor time per proposal, ${few} and ${many} in parallel`,
        unit: 'ms',
        bare: await measure(few),
        mandate: await measure(many),
        goal: { atMost: 1.5 },
        note: `"bare" is Mandate with ${few} proposals per run. All of them wait before the first is approved`,
      },
    ];
  } finally {
    await workers?.kill();
    services.close();
    await store.close();
  }
}

async function runProposals(
  count: number,
  { client, variants }: BenchEnvironment,
  store: Store,
  services: Services,
): Promise<void> {
  const mandate = createMandate(client);
  const before = services.requests;
  const agent = { id: 'notifier', workflow: 'notifyAll', objective: 'Tell every customer.' };
  const actions = [{ kind: 'webhook', approval: { approvers: [{ id: 'ana' }] } }];
  const { runId } = await mandate.start({
    requester: 'gus',
    inputs: { count, url: `${services.url}/status` },
    pipeline: {
      name: 'notices',
      inputs: { count: { type: 'number' }, url: { type: 'string' } },
      stages: [{ kind: 'agent', name: 'work', agent, actions }],
    },
  });
  await forEachAtOnce(await waitForRequests(runId, count, store), (id) => variants[1].approve(id));
  const { stages } = await mandate.result(runId);
  const effects = services.requests - before;
  if (effects !== count) throw new Error(`Run ${runId} had ${effects} of ${count} effects: ${JSON.stringify(stages)}`);
}

async function waitForRequests(run: string, count: number, { requests }: Store): Promise<string[]> {
  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += POLL_MS) {
    const open = await requests.listStates({ run, openStatus: 'pending', limit: count });
    if (open.length === count) return open.map(({ requestId }) => requestId);
    await sleep(POLL_MS);
  }
  throw new Error(`Run ${run} didn't open ${count} requests.`);
}
