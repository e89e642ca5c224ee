// An operator's finding that a completed action didn't happen after all. It's the only way out of a final status, and
// it leads to another final one, so the action itself can never be claimed again.

import { digestOf } from '../../contract/canonical.ts';
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';
import type { RequestChanges } from '../approval/request-state.ts';
import { toActionError } from './action-error.ts';
import { DraftLifecycle } from './draft-lifecycle.ts';
import type { OutcomeCorrection, DraftState } from './draft-state.ts';

export type OperatorFinding = Omit<OutcomeCorrection, 'receipt'>;

/** A tool call's result has reached its caller, which Mandate can't take back. */
export function isCorrectable({ status, call }: DraftState): boolean {
  return status === 'completed' && call === undefined;
}

/** Returns the name by which an order refers to a receipt. It's short enough to type, and it only guards against mix-ups. */
export function digestReceipt({ receipt = {} }: { readonly receipt?: JsonObject }): string {
  return digestOf(receipt).slice(-16);
}

/** Turns a completed action into a failed one. The receipt moves into the correction, so that nothing shows it as a result. */
export function correctDraft(completed: DraftState, finding: OperatorFinding, changes: RequestChanges): DraftState {
  const { receipt = {}, ...draft } = completed;
  const { by, time } = finding;
  const reason = redactSecrets(finding.reason);
  const error = `${by} found that the action did not happen, although it was recorded as done: ${ensureEndPunctuation(reason)}`;
  const failure = toActionError('corrected', error);
  const status = 'completed_with_error';
  const body = {
    status,
    by,
    reason,
    correctedAt: time,
    receipt,
    error,
    ...omitUndefined({ stage: draft.request.stage }),
  };
  new DraftLifecycle(completed, changes).addFact('effect.corrected', body, failure.errorCause);
  return { ...draft, ...failure, status, result: 'execute_failed', correction: { by, reason, time, receipt } };
}

/** Returns why a step of a plan doesn't run after a correction in its run. */
export function explainCorrectedPlan(correctedId: string): ActionError {
  const error = `An operator found that an earlier action of this run (${correctedId}) did not happen, although it was recorded as done.`;
  return toActionError('earlier_corrected', error);
}
