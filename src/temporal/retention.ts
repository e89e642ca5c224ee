import type { Services } from './registration.ts';

/** Keeps closed workflows for at least this long. */
export async function raiseRetention({ workflowService }: Services, namespace: string, days: number): Promise<void> {
  const { config } = await workflowService.describeNamespace({ namespace });
  const seconds = days * 86_400;
  if (Number(config?.workflowExecutionRetentionTtl?.seconds ?? 0) >= seconds) return;
  const { msToTs } = await import('@temporalio/common');
  await workflowService.updateNamespace({
    namespace,
    config: { workflowExecutionRetentionTtl: msToTs(seconds * 1_000) },
  });
}
