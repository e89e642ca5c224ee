import { auditDatabase, type Audit } from '../src/server/record/audit.ts';
import type { Store } from '../src/store/open.ts';

/** What the ledger tells of a soak. */
export interface LedgerSummary {
  readonly verification: Audit;
  /** How many entries there are of each type. */
  readonly types: ReadonlyMap<string, number>;
  /** The drafts whose outcome was unknown at some time. */
  readonly unknown: ReadonlySet<string>;
}

export async function summarizeLedger(store: Store): Promise<LedgerSummary> {
  const types = new Map<string, number>();
  const unknown = new Set<string>();
  for await (const { type, body } of store.ledger.streamEntries()) {
    types.set(type, (types.get(type) ?? 0) + 1);
    const { draftId } = body;
    if (type === 'effect.unknown' && typeof draftId === 'string') unknown.add(draftId);
  }
  return { verification: await auditDatabase(store), types, unknown };
}
