export const GRPC = {
  CANCELLED: 1,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  UNIMPLEMENTED: 12,
  UNAVAILABLE: 14,
  UNAUTHENTICATED: 16,
} as const;

/** Returns the gRPC status code of an error or its cause. Undefined for errors that did not come from a server. */
export function getGrpcCode(error: unknown): number | undefined {
  if (!(error instanceof Error)) return undefined;
  // Checks the properties instead of the class, because loading Temporal's client takes long.
  if (!('metadata' in error && 'code' in error && typeof error.code === 'number')) return getGrpcCode(error.cause);
  // A worker's native connection, which `mandate dev` also serves from, reports a missed deadline as a cancellation.
  const isLate = error.code === GRPC.CANCELLED && error.message.includes('Timeout expired');
  return isLate ? GRPC.DEADLINE_EXCEEDED : error.code;
}

export function isTemporalUnavailable(error: unknown): boolean {
  return getGrpcCode(error) === GRPC.UNAVAILABLE;
}

/** Returns whether the server is down, or hangs. */
export function isTemporalOutage(error: unknown): error is Error {
  return isTemporalUnavailable(error) || getGrpcCode(error) === GRPC.DEADLINE_EXCEEDED;
}

/** Returns whether the server rejected the request itself, so that a retry is useless. */
export function isTemporalInvalidArgument(error: unknown): error is Error {
  return getGrpcCode(error) === GRPC.INVALID_ARGUMENT;
}
