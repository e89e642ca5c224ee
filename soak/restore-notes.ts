/** An agent that was restricted after a backup, and has tried to pay after its restore. */
export interface RestrictedAgent {
  readonly agent: string;
  /** When the operator gave the order, which Mandate confirmed while Temporal ran. */
  readonly restrictedAtMs: number;
  readonly hasPaid: boolean;
}

export interface Restore {
  readonly temporal: 'current' | 'old' | 'lost';
  /** The backup shows a moment between these two. */
  readonly backupAtMs: number;
  readonly backedUpAtMs: number;
  readonly lostAtMs: number;
  readonly restoredAtMs: number;
  /** When the operator began to close the gap. */
  readonly closedAtMs: number;
  readonly gap: { readonly from: string; readonly until: string } | undefined;
  /** The requests that ended after the backup, and whose results Temporal still has. */
  readonly remembered: readonly string[];
  readonly restricted: readonly RestrictedAgent[];
  /** From when restrictions may be missing, as Mandate has said before anything ran. */
  readonly unknownSince: string | undefined;
  /** Why the database that was lost didn't pass its verification. */
  readonly ledgerFault: string | undefined;
}
