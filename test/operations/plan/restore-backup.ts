import path from 'node:path';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { holdOpenWork } from '../../../src/store/operations/hold-open-work.ts';
import { acceptLostWorkflows } from '../../../src/worker/accept-lost.ts';
import type { Backup } from '../../support/backup.ts';
import { closeGap, openGap, resumeEverything } from '../../support/gap.ts';
import { until } from '../../support/until.ts';
import type { World } from '../../workflows/workflow-agent/world.ts';

/** Follows the manual's steps. `ended` has the workflows that Temporal must list first. */
export async function restoreBackup(
  world: World,
  backup: Backup,
  hasGap: boolean,
  ended: readonly string[] = [],
): Promise<void> {
  const { client, store } = world.mandate;
  for (const id of ended) {
    const query = `WorkflowId = "${id}" AND ExecutionStatus = "Completed"`;
    await until(`${id} to be listed`, async () => (await client.workflow.count(query)).count > 0);
  }
  const executors = await store.executors.listAlive(new Date().toISOString());
  backup.restore();
  const database = await openDatabase({ file: path.join(world.mandate.folder, 'mandate.db') });
  await holdOpenWork(database, new Date().toISOString(), 'olga', true);
  await database.close();
  // A restore forgets the executors, but this one keeps running. Until its next heartbeat, plans would lack their facts.
  for (const executor of executors) await store.executors.recordHeartbeat(executor);

  const deps = { workflows: client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
  await guardAgainstLoss(deps);
  await acceptLostWorkflows(deps);
  await closeGap(store);
  await (hasGap ? openGap(store) : resumeEverything(store));
}
