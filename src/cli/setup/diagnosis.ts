/** The result of one check of `mandate doctor`. */
export interface Diagnosis {
  readonly check: string;
  readonly status: 'ok' | 'warn' | 'fail';
  readonly detail: string;
  /** The command or setting that fixes it. */
  readonly todo?: string;
  /** Set if there is nothing to check, because the feature is not set up. */
  readonly unused?: true;
}

/** A result without the name of its check. */
export type CheckOutcome = Omit<Diagnosis, 'check'>;

export function passedCheck(detail: string): CheckOutcome {
  return { status: 'ok', detail };
}

export function unusedFeature(detail: string): CheckOutcome {
  return { status: 'ok', detail, unused: true };
}

export function warningWithFix(detail: string, todo: string): CheckOutcome {
  return { status: 'warn', detail, todo };
}

export function failureWithFix(detail: string, todo: string): CheckOutcome {
  return { status: 'fail', detail, todo };
}
