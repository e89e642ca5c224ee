import type { DraftIdentity } from '../contract/dispatch/draft.ts';
import { actionWorkflowId } from '../contract/ids.ts';
import type { JsonObject } from '../contract/json.ts';
import type { LedgerEntryType, LedgerFact } from '../contract/ledger.ts';

/** Creates a ledger entry about a draft. Each type is recorded once per draft, even if the call is repeated. */
export function createDraftFact(draft: DraftIdentity, type: LedgerEntryType, body: JsonObject): LedgerFact {
  return {
    entryId: `${actionWorkflowId(draft.id)}/${type}`,
    run: draft.run,
    agent: draft.agent,
    type,
    time: new Date().toISOString(),
    body: { draftId: draft.id, kind: draft.kind, ...body },
  };
}
