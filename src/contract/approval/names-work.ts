/** Returns whether a request names a run or an agent. It then appears in their records, which its approvers may see. */
export function namesWork(request: { readonly run?: unknown; readonly actingAgent?: unknown }): boolean {
  return (request.run ?? request.actingAgent ?? undefined) !== undefined;
}
