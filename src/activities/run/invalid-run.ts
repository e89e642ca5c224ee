import type { Fault } from '../../contract/issues.ts';
import { createFailure } from '../../failures.ts';

/** Clients read the faults from the failure's details. */
export function createInvalidRunError(message: string, faults: readonly Fault[] = []): Error {
  return createFailure('InvalidInput', message, undefined, [faults]);
}
