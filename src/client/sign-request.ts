import { digestOf } from '../contract/canonical.ts';
import { signProof } from './prove-order.ts';
import { omitNullFields } from '../values/omit-null-fields.ts';

/** Adds a proof that the token's owner makes this request. Without a token, returns the request unchanged. */
export function signRequest<Request extends object>(
  token: string | undefined,
  workflowId: string,
  request: Request,
): Request {
  if (token === undefined) return request;
  // The worker reads it as JSON, which drops undefined members.
  const digest = digestOf(omitNullFields(JSON.parse(JSON.stringify(request))));
  return { ...request, requesterProof: signProof(token, { order: 'request', workflowId, digest }) };
}
