import { GRPC, getGrpcCode } from '../lib/grpc-status.ts';

// A worker's connection has the status only in the text of its errors.
const NATIVE_STATUS = [
  [GRPC.UNAUTHENTICATED, /\bcode: (?:Unauthenticated|'The request does not have valid authentication)/],
  [GRPC.PERMISSION_DENIED, /\bcode: (?:PermissionDenied|'The caller does not have permission)/],
] as const;

/** Returns what to do if Temporal has answered, but refuses the credentials. Returns undefined for other errors. */
export function explainRefusal(error: unknown, address?: string): string | undefined {
  const server = address === undefined ? 'The Temporal server' : `The Temporal server at ${address}`;
  const code = getGrpcCode(error) ?? findNativeCode(error);
  if (code === GRPC.UNAUTHENTICATED)
    return `${server} rejected the credentials. Set a valid key in TEMPORAL_API_KEY or TEMPORAL_API_KEY_FILE; yours may have expired.`;
  if (code === GRPC.PERMISSION_DENIED)
    return `${server} denied access. Check TEMPORAL_NAMESPACE, and that your API key or certificate is valid and may write to that namespace.`;
  return undefined;
}

function findNativeCode(error: unknown): number | undefined {
  if (!(error instanceof Error)) return undefined;
  return NATIVE_STATUS.find(([, pattern]) => pattern.test(error.message))?.[0] ?? findNativeCode(error.cause);
}
