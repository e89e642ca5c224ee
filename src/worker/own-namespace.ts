import type { WorkflowClient } from '@temporalio/client';
import { BadConfiguration } from '../config/configuration-errors.ts';
import type { Membership } from '../store/namespaces.ts';
import type { Store } from '../store/open.ts';

interface Deps {
  readonly workflows: WorkflowClient;
  readonly store: Pick<Store, 'namespaces' | 'recovery'>;
}

/** Records that this process uses its namespace with this database. */
export async function joinNamespace({ workflows, store }: Deps): Promise<Membership> {
  return store.namespaces.join(await readNamespaceId(workflows));
}

/** Throws if the database's open requests and runs are waiting in another namespace. */
export async function requireOwnNamespace({ workflows, store }: Deps): Promise<void> {
  // A restored database may continue in a new namespace.
  await store.recovery.guardAgainstCopy();
  if ((await joinNamespace({ workflows, store })) !== 'refused') return;
  // If the database was restored too, the gap has to begin there and not now.
  const since = (await store.namespaces.findLastSeen()) ?? 'TIME';
  throw new BadConfiguration(
    `This database has open requests or runs in another Temporal namespace or server, and this worker would cancel them. Check DATABASE_URL, TEMPORAL_ADDRESS and TEMPORAL_NAMESPACE. If that Temporal is gone for good, stop Mandate and run: mandate restored --set-back-to ${since}`,
  );
}

/** Two servers often have a namespace with the same name, but never with the same ID. */
async function readNamespaceId({ workflowService, options: { namespace } }: WorkflowClient): Promise<string> {
  const { namespaceInfo } = await workflowService.describeNamespace({ namespace });
  return namespaceInfo?.id || namespace;
}
