/** Why something that verification covers couldn't be checked. */
export type UncheckedReason =
  /** Retention has erased the content that the check needs. */
  | 'erased'
  /** The ledger only has the value with a credential removed. */
  | 'redacted'
  /** A restore copied the value from Temporal, or changed it without an entry. */
  | 'restored'
  /** The version that wrote the entries didn't record the value. */
  | 'earlier_version'
  /** The ledger records the value when the action starts, and it never did. */
  | 'not_started'
  /** The ledger only records the facts with which a call asked and started. */
  | 'not_recorded'
  /** The row is erased, but the ledger records no retention that could have done it. */
  | 'no_retention'
  /** The signer's public key isn't among the verified entries. */
  | 'no_key';

/** The decisions among the verified entries. */
export interface SignatureCounts {
  /** Signed by their approver, for exactly the action that the ledger shows. */
  valid: number;
  /** Made without a personal token, for example by email or in a trusted namespace. */
  unsigned: number;
  readonly unchecked: Partial<Record<UncheckedReason, number>>;
}

/** A value of the report that the ledger contradicts. Both values are shortened text. */
export interface ReportDifference {
  readonly requestId: string;
  /** A field of the row, or `row`, `approvers`, `action`, `facts`, `rules`, `content` or `index`. */
  readonly column: string;
  readonly report: string;
  readonly ledger: string;
}

export interface UncheckedColumn {
  readonly column: string;
  readonly reason: UncheckedReason;
}

/** The result of comparing the request report with the ledger. */
export interface ReportComparison {
  /** The rows of the default report. */
  rows: number;
  /** The rows that `--include-allowed` adds. */
  allowedRows: number;
  /** The rows whose title, amount, reasons and edited values are gone. */
  erasedRows: number;
  /** Includes missing and invented rows. */
  differingRows: number;
  /** The differences in the first of those rows. */
  readonly differences: ReportDifference[];
  readonly unchecked: (UncheckedColumn & { rows: number; readonly firstRequestId: string })[];
}

/** What a verification has checked besides the hash chains. */
export interface VerificationScope {
  /** Set if all entries belong to one run, and the ledger's other entries weren't available or wanted. */
  readonly run?: string;
  /** The number of entries whose content is gone. */
  readonly erased: number;
  readonly signatures: SignatureCounts;
  /** The number of entries up to the expected head. The others could have been replaced unnoticed. */
  readonly pinned: number;
  /** Missing unless the whole ledger was verified in the database. */
  readonly report?: ReportComparison;
}
