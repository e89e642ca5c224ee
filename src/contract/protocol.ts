// Hooks load this file on every call, so it must not import anything.

/**
 * The version of what clients and the server send each other. Raise it only if one side would misread the other,
 * because applications keep their copy of a library across releases. Both libraries repeat it.
 */
export const PROTOCOL = 1;

/** Has the client's version in a request, and the server's in a response. */
export const PROTOCOL_HEADER = 'mandate-protocol';

/** Returns which side to upgrade, or undefined if both have the same version. A server without the check has 0. */
export function explainMismatch(client: number, server: number): string | undefined {
  if (client === server) return undefined;
  if (client < server) return 'This client is too old for the Mandate server. Upgrade Mandate on this machine.';
  return 'The Mandate server is too old for this client. Upgrade the server, and restart it.';
}
