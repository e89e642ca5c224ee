import {
  NativeConnection,
  Worker,
  type ActivityInboundCallsInterceptor,
  type ActivityInterceptorsFactory,
} from '@temporalio/worker';
import { describe, expect, inject, it } from 'vitest';
import { refuseEffectsOnShutdown } from '../../../src/worker/interceptors.ts';
import { createRoleWorker, type RoleWorker } from '../../../src/worker/role-worker.ts';
import { installQuietRuntime } from '../../../src/testing/runtime.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { until } from '../../support/until.ts';

const ENDING = /This executor is shutting down\. Another executor/;

/** An executor's worker on a real server, and the interceptor of all its activities. */
async function withExecutor(
  test: (executor: RoleWorker, gate: ActivityInboundCallsInterceptor) => Promise<void>,
): Promise<void> {
  installQuietRuntime();
  const connection = await NativeConnection.connect({ address: inject('temporalAddress') });
  const interceptor: ActivityInterceptorsFactory = refuseEffectsOnShutdown(() => worker);
  const worker: Worker = await Worker.create({
    connection,
    taskQueue: 'an executor that ends',
    interceptors: { activity: [interceptor] },
    activities: { carryOut: () => 'carried out' },
  });
  const executor = createRoleWorker(worker);
  const gate = createActivityEnvironment({ activityType: 'carryOut' });
  const { inbound } = interceptor(gate.context);
  if (inbound === undefined) throw new Error('The executor has no gate.');
  try {
    await test(executor, inbound);
  } finally {
    await connection.close();
  }
}

describe('the gate of an executor', () => {
  it('starts effects until the executor stops, and then returns them', () =>
    withExecutor(async (executor, gate) => {
      const begin = async (): Promise<unknown> => gate.execute?.({ args: [], headers: {} }, async () => 'begun');
      const running = executor.run();
      const whileItWorks = await until('the executor to work', () => begin().catch(() => undefined));

      executor.shutdown();
      const afterwards = await Promise.allSettled([begin()]);
      await running;

      expect(whileItWorks).toBe('begun');
      expect(afterwards).toMatchObject([
        { status: 'rejected', reason: { type: 'NothingStarted', message: expect.stringMatching(ENDING) } },
      ]);
    }));
});
