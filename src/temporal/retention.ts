import type { Services } from './registration.ts';

/** Keeps closed workflows for at least this long. */
export async function raiseRetention({ workflowService }: Services, namespace: string, days: number): Promise<void> {
  const { config } = await workflowService.describeNamespace({ namespace });
  const seconds = days * 86_400;
  if (Number(config?.workflowExecutionRetentionTtl?.seconds ?? 0) >= seconds) return;
  // The type asks for a Long, but the encoder accepts a number.
  const workflowExecutionRetentionTtl = { seconds: seconds as never };
  await workflowService.updateNamespace({ namespace, config: { workflowExecutionRetentionTtl } });
}
