import { once } from 'node:events';
import { connect, constants, createServer, type IncomingHttpHeaders } from 'node:http2';
import type { AddressInfo } from 'node:net';

export interface RestrictedServer {
  readonly address: string;
  close(): void;
}

/**
 * Simulates Temporal Cloud: a real server at `address` behind a gRPC endpoint that answers every call of the
 * OperatorService with this status.
 */
export async function startWithoutOperatorService(address: string, status: number): Promise<RestrictedServer> {
  const upstream = connect(`http://${address}`);
  const server = createServer();
  server.on('stream', (stream, headers) => {
    stream.on('error', () => undefined);
    if (headers[':path']?.startsWith('/temporal.api.operatorservice.')) {
      const refusal = { 'grpc-status': String(status), 'grpc-message': 'Request unauthorized.' };
      stream.respond({ ':status': 200, 'content-type': 'application/grpc', ...refusal }, { endStream: true });
      return;
    }
    const request = upstream.request(headers);
    request.on('error', () => stream.close(constants.NGHTTP2_CANCEL));
    let trailers: IncomingHttpHeaders = {};
    request.on('trailers', (received) => (trailers = received));
    request.on('response', (answer) => {
      if (answer['grpc-status'] !== undefined) {
        // Errors have neither a body nor trailers.
        stream.respond(answer, { endStream: true });
        return;
      }
      stream.respond(answer, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers(trailers));
      request.pipe(stream);
    });
    stream.pipe(request);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    close() {
      upstream.destroy();
      server.close();
    },
  };
}
