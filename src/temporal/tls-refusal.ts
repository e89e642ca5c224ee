import { once } from 'node:events';
import { isIP } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import type { TLSConfig } from '@temporalio/client';

const WITHIN_MS = 2_000;

/**
 * Returns what to do if a server answers at this address, but TLS fails. Temporal's client reports that only as a
 * timeout, so this makes a handshake of its own.
 */
export async function explainTlsRefusal(
  address: string,
  tls: TLSConfig | boolean | null | undefined,
): Promise<string | undefined> {
  if (!tls) return undefined;
  const server = `The Temporal server at ${address}`;
  let socket: TLSSocket | undefined;
  try {
    socket = openSocket(address, tls === true ? {} : tls);
    // In TLS 1.3, a server refuses the client's certificate after the handshake. Otherwise it sends its settings.
    await once(socket, 'data', { signal: AbortSignal.timeout(WITHIN_MS) });
    return undefined;
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (socket?.authorizationError)
      return `${server} has a certificate that this machine does not accept (${message}). Set TEMPORAL_TLS_SERVER_CA_CERT_PATH to its CA certificate, or TEMPORAL_TLS_SERVER_NAME to the name on the certificate.`;
    if (/ALERT_.*(?:CERTIFICATE|UNKNOWN_CA)/.test(code))
      return `${server} rejected the client certificate. Set a valid one in TEMPORAL_TLS_CLIENT_CERT_PATH and TEMPORAL_TLS_CLIENT_KEY_PATH; yours may have expired.`;
    if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/.test(code))
      return `${server} doesn't use TLS. Check TEMPORAL_ADDRESS, or set TEMPORAL_TLS=false.`;
    return undefined;
  } finally {
    socket?.destroy();
  }
}

function openSocket(address: string, tls: TLSConfig): TLSSocket {
  const { hostname, port } = new URL(`grpc://${address}`);
  const host = hostname.replaceAll(/^\[|\]$/g, '');
  const { serverNameOverride, serverRootCACertificate: ca, clientCertPair: pair } = tls;
  return connect({
    host,
    port: Number(port || 7233),
    servername: serverNameOverride ?? (isIP(host) === 0 ? host : undefined),
    ca: ca && Buffer.from(ca),
    cert: pair && Buffer.from(pair.crt),
    key: pair && Buffer.from(pair.key),
    ALPNProtocols: ['h2'],
  });
}
