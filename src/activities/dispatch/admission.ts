import type { Action } from '../../contract/action.ts';
import type { EditAdmission } from '../../contract/approval/request.ts';
import {
  findBuiltIn,
  isKnownKind,
  isFullyReversible,
  getReversibility,
  formatReversibility,
} from '../../contract/dispatch/kinds.ts';
import type { NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { MAX_REQUEST_BYTES } from '../../contract/request-size.ts';
import { truncate } from '../../contract/text.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';

/** An action that people may be asked about. */
export interface AdmittedAction {
  readonly ok: true;
  readonly reversible: boolean;
  readonly summary: string;
  readonly risk: string | undefined;
  /** Stored with the request, because other processes may lack the module of a configured kind. */
  readonly undo: string | undefined;
  /** Restricted effects of the action. Approvers see them, since each needs a fresh attestation. */
  readonly nonDelegable: readonly NonDelegable[];
}

/**
 * Checks whether approvers can be asked about an action. Refuses unknown kinds, invalid targets and payloads, and
 * payloads that are too large to review.
 */
export function checkActionForApproval(
  action: Action,
): AdmittedAction | { readonly ok: false; readonly reason: string } {
  const fault = validateActionSize(action);
  if (fault !== undefined) return { ok: false, reason: fault };
  const read = parseActionWithItsKind(action);
  if (!read.ok) return read;
  const { summary, risk, nonDelegable } = read;
  const undo = findBuiltIn(action.kind) === undefined ? getReversibility(action.kind) : undefined;
  return {
    ok: true,
    reversible: isFullyReversible(action.kind),
    summary: truncate(summary, 200),
    risk: risk && truncate(risk, 200),
    undo: undo && formatReversibility(undo),
    nonDelegable,
  };
}

/**
 * Checks an edited action like {@link checkActionForApproval}. For kinds of other programs, only the size is checked.
 */
export function checkEditedActionForApproval(action: Action): EditAdmission {
  if (isKnownKind(action.kind)) return checkActionForApproval(action);
  const fault = validateActionSize(action);
  return fault === undefined ? { ok: true, nonDelegable: [] } : { ok: false, reason: fault };
}

export function validateActionSize(action: Action): string | undefined {
  const size = Buffer.byteLength(JSON.stringify(action));
  if (size <= MAX_REQUEST_BYTES) return undefined;
  return `The action has ${size} bytes; at most ${MAX_REQUEST_BYTES} are allowed. Write large data to an output file of the agent, and put only the digest of the file into the action.`;
}
