import { createMandate, type Mandate } from '../src/client.ts';
import { getStoreLocation, readConfig } from '../src/config/config.ts';
import { openStore } from '../src/store/open.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Size } from './sizes.ts';
import { Services } from './workflow-agents/services.ts';
import { prepareWorkers, type Workers } from './workflow-agents/workers.ts';

/** Compares the processor time per proposal when an agent makes a few at once, and when it makes many. */
export async function measureProposals(
  environment: BenchEnvironment,
  { few, many }: Size['workflowAgents'],
): Promise<Figure[]> {
  const store = await openStore(getStoreLocation(readConfig(environment.settings)));
  await store.migrate().finally(() => store.close());
  const mandate = createMandate(environment.client);
  const services = new Services();
  let workers: Workers | undefined;
  try {
    await services.listen();
    const { start, measureProcessorMs } = (workers = await prepareWorkers(environment, services.url));
    // Each size makes the same number of proposals in total.
    const measure = async (count: number): Promise<number> => {
      const before = await measureProcessorMs();
      for (let made = 0; made < many; made += count) await runProposals(mandate, services, count);
      return ((await measureProcessorMs()) - before) / many;
    };
    await start();
    await measure(few);
    return [
      {
        name: `processor time per proposal, ${few} and ${many} in parallel`,
        unit: 'ms',
        bare: await measure(few),
        mandate: await measure(many),
        goal: { atMost: 1.5 },
        note: `"bare" is Mandate with ${few} proposals per run`,
      },
    ];
  } finally {
    await workers?.kill();
    services.close();
  }
}

async function runProposals(mandate: Mandate, services: Services, count: number): Promise<void> {
  const before = services.requests;
  const agent = { id: 'notifier', workflow: 'notifyAll', objective: 'Tell every customer.', timeoutSeconds: 3_600 };
  const { runId } = await mandate.start({
    requester: 'gus',
    inputs: { count, url: `${services.url}/status` },
    pipeline: {
      name: 'notices',
      inputs: { count: { type: 'number' }, url: { type: 'string' } },
      stages: [{ kind: 'agent', name: 'work', agent, actions: [{ kind: 'webhook', approval: 'none' }] }],
    },
  });
  const { stages } = await mandate.result(runId);
  const effects = services.requests - before;
  if (effects !== count) throw new Error(`Run ${runId} had ${effects} of ${count} effects: ${JSON.stringify(stages)}`);
}
