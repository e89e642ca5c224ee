import type { DecisionAnswer } from '../contract/approval/request.ts';

/** Thrown if a test's decision does not count. */
export class DecisionRefusedError extends Error {
  override readonly name = 'DecisionRefusedError';
  /** The cause, such as `TooLate`. */
  readonly outcome: DecisionAnswer['outcome'];

  constructor(by: string, { outcome, message = '' }: DecisionAnswer) {
    super(`The decision by ${by} was refused (${outcome}). ${message}`.trim());
    this.outcome = outcome;
  }
}
