import type { Action } from '../../contract/action.ts';
import type { ProvenDecision } from '../../contract/approval/proof.ts';
import type { Edits } from '../../contract/approval/terms.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { isRedacted } from '../../values/secrets.ts';
import { applyEditsToPayload } from '../approval/decide.ts';
import { isContentErased } from '../ledger-content.ts';

/** `changed`: the entries contradict each other. The other two mean that the action can't be compared with its digest. */
export type TrailFault = 'changed' | 'erased' | 'redacted';

/**
 * What the entries of a request have said about its action so far. A signature only covers the action's digest, so it
 * proves something about the action that the ledger shows only while the trail has no fault.
 */
export interface ActionTrail {
  readonly firstDigest: string;
  readonly digest: string;
  /** Kept while approvers can still edit it. */
  readonly action?: Action | undefined;
  /** Set between an edit and the decision that made it. */
  readonly edit?: { readonly from: string; readonly edits: Edits } | undefined;
  readonly fault?: TrailFault | undefined;
  readonly isApproved?: boolean;
  readonly isSigned?: boolean;
}

interface TrailBody {
  readonly action: Action;
  readonly digest: string;
  readonly from: string;
  readonly to: string;
  readonly edits: Edits;
  readonly status: string;
}

/** Returns the trail after an entry of its request, in the form that readers get. */
export function followTrail(trail: ActionTrail | undefined, entry: LedgerEntry): ActionTrail | undefined {
  const { action, digest, from, to, edits, status } = entry.body as unknown as TrailBody;
  const check = (isConsistent: () => boolean, shown?: unknown): TrailFault | undefined =>
    trail?.fault ?? findFault(entry, isConsistent, shown);

  if (entry.type === 'draft.created' || entry.type === 'approval.requested') {
    const isSame = trail === undefined || trail.digest === digest;
    const fault = check(() => isSame && digestOf(action) === digest, isSame && action);
    const editable = entry.type === 'approval.requested' ? action : undefined;
    return { firstDigest: digest, ...trail, digest, action: editable, fault };
  }
  if (trail === undefined) return undefined;
  switch (entry.type) {
    case 'approval.edited': {
      const isEditOf = (before: Action): boolean => digestOf(applyEditsToPayload(before, edits)) === to;
      const followsOn = from === trail.digest;
      const fault = check(
        () => followsOn && trail.action !== undefined && isEditOf(trail.action) && digestOf(action) === to,
        followsOn && action,
      );
      return { ...trail, digest: to, action, edit: { from, edits }, fault };
    }
    case 'approval.decision':
      return { ...trail, edit: undefined, fault: check(() => digest === trail.digest) };
    case 'approval.ended':
      // After a restore, the end may name an edit whose entry was lost.
      return { ...trail, action: undefined, isApproved: status === 'approved' && digest === trail.digest };
    case 'effect.claimed':
      return { ...trail, fault: check(() => digest === trail.digest) };
    default:
      return trail;
  }
}

/** Returns the trail of an action that reuses an earlier approval. Its entry has the arguments before any edit. */
export function inheritTrail(approved: ActionTrail, created: LedgerEntry): ActionTrail {
  const { action, digest } = created.body as unknown as TrailBody;
  const isSame = (): boolean => digest === approved.digest && digestOf(action) === approved.firstDigest;
  return { ...approved, fault: approved.fault ?? findFault(created, isSame) };
}

/** Returns whether a decision was signed for the action that its approver saw, and for the edit that it made. */
export function isSignedFor({ digest, action, edit }: ActionTrail, proven: ProvenDecision): boolean {
  if (edit !== undefined) return proven.digest === edit.from && digestOf(proven.edits ?? {}) === digestOf(edit.edits);
  if (proven.digest !== digest) return false;
  // An edit that changes nothing gets no entry.
  return (
    proven.edits === undefined ||
    (action !== undefined && digestOf(applyEditsToPayload(action, proven.edits)) === digest)
  );
}

function findFault(entry: LedgerEntry, isConsistent: () => boolean, shown?: unknown): TrailFault | undefined {
  if (isContentErased(entry)) return 'erased';
  try {
    if (isConsistent()) return undefined;
  } catch {
    // The entry lacks a field that Mandate always writes.
    return 'changed';
  }
  return isRedacted(shown) ? 'redacted' : 'changed';
}
