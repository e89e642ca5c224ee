import type { Fault } from '../../contract/issues.ts';
import type { StartRefusalCode } from '../../contract/run/start-refusal.ts';
import { createFailure, type FailureType } from '../../failures.ts';

/** Clients read the faults from the failure's details. */
export function createInvalidRunError(message: string, faults: readonly Fault[] = []): Error {
  return createFailure('InvalidInput', message, undefined, [faults]);
}

export function createStartRefusal(type: FailureType, code: StartRefusalCode, message: string): Error {
  return createFailure(type, message, undefined, [[], code]);
}
