/** Returns whether a workflow has not ended. Paused workflows can continue. */
export function isWorkflowOpen(status: string | undefined): boolean {
  return status === 'RUNNING' || status === 'PAUSED';
}
