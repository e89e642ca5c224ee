// Approvers must be able to read the whole request, and Temporal accepts at most 2 MiB.
export const MAX_REQUEST_BYTES = 256 * 1_024;

/** Returns why a request is too large, or undefined if it is not. Loads no schemas. */
export function validateRequestSize(request: unknown): string | undefined {
  const bytes = new TextEncoder().encode(JSON.stringify(request)).length;
  if (bytes <= MAX_REQUEST_BYTES) return undefined;
  return (
    `the request has ${bytes} bytes as JSON; at most ${MAX_REQUEST_BYTES} are allowed. ` +
    'Store large data elsewhere and refer to it by digest.'
  );
}
