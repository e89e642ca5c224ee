// The steps that were planned before a refusal run after it, but don't correct it. So its ledger entry cites them.
import type { JsonObject } from '../../contract/json.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { AgentRecord } from '../agent/record.ts';

/** `digests` leaves out the steps that the list's earlier refusals have cited, so that each is recorded once. */
export function citePlannedSteps({ workflowTurn }: AgentRecord, digests: readonly string[]): JsonObject {
  const { number = 0, clearings = [] } = workflowTurn ?? {};
  return { list: `${number}/${clearings.length}`, ...(digests.length > 0 && { plannedBefore: [...digests] }) };
}

/** Returns the digests of the steps before each refusal. An entry of 0.9.0 names no list, and cites all of its own. */
export function readPlannedSteps(entries: readonly LedgerEntry[]): Map<LedgerEntry, readonly unknown[]> {
  const byList = new Map<string, readonly unknown[]>();
  const byEntry = new Map<LedgerEntry, readonly unknown[]>();
  for (const entry of entries.filter(({ type }) => type === 'proposal.refused')) {
    const { stage, list = entry.entryId, plannedBefore } = entry.body;
    const key = JSON.stringify([entry.run, stage, list]);
    const digests = [...(byList.get(key) ?? []), ...(Array.isArray(plannedBefore) ? plannedBefore : [])];
    byList.set(key, digests);
    byEntry.set(entry, digests);
  }
  return byEntry;
}
