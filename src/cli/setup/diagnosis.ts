import { errorMessage } from '../../contract/text.ts';

/** The result of one check of `mandate doctor`. */
export interface Diagnosis {
  readonly check: string;
  readonly status: 'ok' | 'warn' | 'fail';
  readonly detail: string;
  /** The command or setting that fixes it. */
  readonly todo?: string;
  /** Set if there is nothing to check, because the feature is not set up. */
  readonly unused?: true;
  /** Set if the check depends on another one, which has failed. */
  readonly skipped?: true;
}

/** A result without the name of its check. */
export type CheckOutcome = Omit<Diagnosis, 'check'>;

export function passedCheck(detail: string): CheckOutcome {
  return { status: 'ok', detail };
}

export function unusedFeature(detail: string): CheckOutcome {
  return { status: 'ok', detail, unused: true };
}

/** Fails, so that a script doesn't mistake it for a check that passed. */
export function skippedCheck(reason: string): CheckOutcome {
  return { status: 'fail', detail: `not checked, because ${reason}`, skipped: true };
}

export function warningWithFix(detail: string, todo: string): CheckOutcome {
  return { status: 'warn', detail, todo };
}

export function failureWithFix(detail: string, todo: string): CheckOutcome {
  return { status: 'fail', detail, todo };
}

export async function runDiagnostic(
  checkName: string,
  performCheck: () => CheckOutcome | Promise<CheckOutcome>,
): Promise<Diagnosis> {
  try {
    return { check: checkName, ...(await performCheck()) };
  } catch (error) {
    return { check: checkName, status: 'fail', detail: errorMessage(error) };
  }
}
