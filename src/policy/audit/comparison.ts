import type { JsonObject } from '../../contract/json.ts';
import type { RequestRow } from '../../contract/request-table.ts';
import type { UncheckedReason } from '../../contract/verification.ts';
import type { RequestState } from '../approval/request-state.ts';
import type { RecordedWithSource } from './compare-answer.ts';
import type { RecordedRequest } from './recorded-request.ts';
import type { RowCheck } from './row-check.ts';

type Amounts = Pick<RequestRow, 'amount' | 'requestedAmount' | 'currency'>;

/** A row as the report prints it, and the stored request that it was made from. */
export interface ReportedRequest {
  readonly row: RequestRow;
  readonly state: RequestState;
  /** Whether retention has erased the stored request. */
  readonly isErased: boolean;
  /** The position of the last entry in which retention reports erased requests, or 0. */
  readonly lastPruning: number;
  /** Returns the amounts that the row would have with other arguments. */
  readonly findAmounts: (requested: JsonObject, approved: JsonObject) => Amounts;
}

/** Both accounts of one request. */
export interface RowComparison extends ReportedRequest, RecordedWithSource {
  readonly check: RowCheck;
  /** The request that has the entries of the question. */
  readonly asking: RecordedRequest;
  /** Set if a restore has lost entries, so that the ledger can't confirm everything. */
  readonly lost: UncheckedReason | undefined;
}
