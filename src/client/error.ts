import type { z } from 'zod';
import { summarizeFaults, listFaults, type Fault } from '../contract/issues.ts';
import { findLargeInteger } from '../contract/large-integer.ts';
import type { RefusalDetails, StartRefusalCode } from '../contract/run/start-refusal.ts';

/** Thrown by all client calls for problems that the caller can fix. Programs match on `type`. */
export class MandateError extends Error {
  override readonly name = 'MandateError';
  readonly type:
    | 'InvalidInput'
    | 'InvalidRequest'
    | 'Frozen'
    | 'UnknownRun'
    | 'UnknownRequest'
    | 'UnknownSchedule'
    | 'UnknownSession'
    | 'NotEnded'
    | 'RunFailed'
    | 'RequestFailed'
    | 'NoWorker'
    | 'NotSignedIn'
    | 'NotAllowed'
    | 'VersionMismatch'
    | 'Unavailable';
  /** The location of each mistake, for `InvalidInput`. */
  readonly faults: readonly Fault[];
  /** Set for some refused starts. Later versions may add codes. */
  declare readonly code?: StartRefusalCode;

  constructor(type: MandateError['type'], message: string, options?: ErrorOptions & Partial<RefusalDetails>) {
    super(message, options);
    this.type = type;
    this.faults = options?.faults ?? [];
    if (options?.code !== undefined) this.code = options.code;
  }
}

export function createInvalidInputError(faults: readonly Fault[], options?: ErrorOptions): MandateError {
  return new MandateError('InvalidInput', summarizeFaults(faults), { ...options, faults });
}

/** Parses input by its schema. Throws `InvalidInput` with the location of each mistake. */
export function parseInput<Schema extends z.ZodType>(schema: Schema, input: unknown): z.output<Schema> {
  const { data, error } = schema.safeParse(input);
  if (error !== undefined) throw createInvalidInputError(listFaults(error, input));
  rejectLargeIntegers(input);
  return data;
}

/** Throws `InvalidInput` for integers beyond 2^53, which JavaScript has already rounded. */
export function rejectLargeIntegers(input: unknown): void {
  const large = findLargeInteger(input);
  if (large !== undefined) throw createInvalidInputError([large]);
}
