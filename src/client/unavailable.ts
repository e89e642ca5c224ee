import { explainRefusal } from '../temporal/refusal.ts';
import { isTemporalOutage } from '../lib/grpc-status.ts';
import { MandateError } from './error.ts';

/** Returns `Unavailable` for an error that means that Temporal does not answer or refuses, with the consequence and the next step. */
export function explainMissingServer(error: unknown, advice: string): MandateError | undefined {
  const refusal = explainRefusal(error);
  if (refusal !== undefined) return new MandateError('Unavailable', `${refusal} ${advice}`, { cause: error });
  if (!isTemporalOutage(error)) return undefined;
  return new MandateError('Unavailable', `The Temporal server is not responding. ${advice}`, { cause: error });
}
