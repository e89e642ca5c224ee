/** Says what an operator can do who tried to reconcile an action whose outcome isn't unknown. */
export function adviseOnSettled(id: string, receiptDigest: string | undefined): string {
  if (receiptDigest === undefined) return 'List unknown outcomes with: mandate inbox --unknown';
  return `If it didn't happen after all, check its receipt with "mandate show", and then run: mandate correct ${id} --receipt ${receiptDigest} --reason TEXT`;
}
