import type { GrantedPromotion } from '../../contract/agent/trust.ts';
import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { GrantedStandingApproval } from '../../contract/standing-approval.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { LedgerEntryType } from '../../contract/ledger.ts';
import type { NewNotification } from '../../contract/notification.ts';

export interface Fact {
  readonly type: LedgerEntryType;
  readonly run: string;
  readonly agent: string | null;
  readonly body: JsonObject;
}

/** Everything that a change of a request writes besides its state, in the same transaction. */
export interface RequestChanges {
  readonly facts: Fact[];
  readonly notices: NewNotification[];
  /** The proofs of refused decisions and their answers. Each proof counts once. */
  readonly refusedProofs: { readonly proof: string; readonly answer: DecisionAnswer }[];
  readonly standingApprovals: GrantedStandingApproval[];
  readonly promotions: GrantedPromotion[];
}

export function createEmptyChanges(): RequestChanges {
  return { facts: [], notices: [], refusedProofs: [], standingApprovals: [], promotions: [] };
}

export function appendChanges(target: RequestChanges, added: RequestChanges): void {
  target.facts.push(...added.facts);
  target.notices.push(...added.notices);
  target.refusedProofs.push(...added.refusedProofs);
  target.standingApprovals.push(...added.standingApprovals);
  target.promotions.push(...added.promotions);
}
