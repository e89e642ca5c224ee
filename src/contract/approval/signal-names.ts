import type { Verdict } from './terms.ts';

/** The verdict of each signal that carries a decision. */
export const VERDICT_OF_SIGNAL: ReadonlyMap<string, Verdict> = new Map([
  ['approve', 'approve'],
  ['APPROVE', 'approve'],
  ['reject', 'reject'],
  ['REJECT', 'reject'],
]);

/** A signal that its workflow does not know. */
export interface UnknownSignal {
  readonly name: string;
  readonly payload?: unknown;
}

const MAX_NAME = 100;

export function toUnknownSignal(name: string, payload: unknown): UnknownSignal {
  return { name: name.slice(0, MAX_NAME), payload };
}

/** Returns whether a name such as `Reject` or `rejected` was probably meant as a rejection. */
export function resemblesRejection(signalName: string): boolean {
  return /^reject/i.test(signalName);
}
