import { WorkflowFailedError } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { MandateError } from '../client/error.ts';
import { isRefusal } from '../client/run/refused-start.ts';
import { readRefusalDetails } from '../contract/run/start-refusal.ts';

/** A refusal has the same type whether the check before the start gave it, or the workflow. */
export function unwrapRefusal(error: MandateError): MandateError {
  const failure = error.cause instanceof WorkflowFailedError && error.cause.cause;
  return failure instanceof ApplicationFailure && isRefusal(failure.type) ? toClientError(failure) : error;
}

export function rethrowForClient(error: unknown): never {
  if (error instanceof MandateError) throw unwrapRefusal(error);
  throw error instanceof ApplicationFailure ? toClientError(error) : error;
}

function toClientError(failure: ApplicationFailure): MandateError {
  const options = { cause: failure, ...readRefusalDetails(failure.details) };
  return new MandateError(failure.type as MandateError['type'], failure.message, options);
}
