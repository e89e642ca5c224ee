import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import { onTestFinished } from 'vitest';

const HOSTS = ['platform.claude.com', 'api.anthropic.com', '*.googleapis.com', '*.eu-west-1.amazonaws.com'];

/**
 * Starts a proxy on loopback that answers for Anthropic, Bedrock and Vertex AI itself. It issues tokens, and passes
 * requests for a model to `modelUrl` if their authorization is `accepted`.
 */
export async function startProviders(folder: string, modelUrl: string, accepted: (authorization: string) => boolean) {
  const [key, cert] = [path.join(folder, 'key.pem'), path.join(folder, 'cert.pem')];
  const names = `subjectAltName=${HOSTS.map((host) => `DNS:${host}`).join(',')}`;
  const options = ['-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=providers', '-addext', names];
  execFileSync('openssl', ['req', ...options, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  /** The host and authorization of each accepted request for a model. */
  const served: string[] = [];
  let issued = 0;

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = '', headers } = request;
    const body = await text(request);
    const send = (status: number, json: object): void =>
      void response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(json));
    if (url.endsWith('/token')) {
      issued += 1;
      const token = { access_token: `issued-${issued}`, refresh_token: `refresh-${issued}`, expires_in: 28_800 };
      return send(200, { ...token, scope: 'user:inference', token_type: 'Bearer' });
    }
    if (!/\/messages(?:\?|$)|[rR]awPredict|\/invoke/.test(url)) return send(404, {});
    if (!accepted(headers.authorization ?? ''))
      return send(401, { type: 'error', error: { type: 'authentication_error', message: 'The token has expired.' } });
    served.push(`${headers.host} ${headers.authorization}`);
    const isEventStream = url.endsWith('/invoke-with-response-stream');
    const sent = JSON.stringify({ ...(JSON.parse(body) as object), ...(isEventStream && { stream: true }) });
    const reply = await fetch(`${modelUrl}/v1/messages`, { method: 'POST', body: sent });
    const said = await reply.text();
    const type = isEventStream ? 'application/vnd.amazon.eventstream' : (reply.headers.get('content-type') ?? '');
    response.writeHead(reply.status, { 'Content-Type': type });
    response.end(isEventStream ? Buffer.concat((said.match(/(?<=^data: ).*/gm) ?? []).map(toAmazonEvent)) : said);
  }

  const tls = createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, (request, response) => {
    answer(request, response).catch(() => response.destroy());
  });
  const proxy = createServer((_, response) => response.writeHead(404).end()).on('connect', (_, socket) => {
    socket.on('error', () => undefined).write('HTTP/1.1 200 OK\r\n\r\n');
    tls.emit('connection', socket);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    proxy.close();
    tls.closeAllConnections();
  });
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  return { served, env: { HTTPS_PROXY: url, HTTP_PROXY: url, NODE_EXTRA_CA_CERTS: cert } };
}

function toAmazonEvent(json: string): Buffer {
  const fields = { ':event-type': 'chunk', ':content-type': 'application/json', ':message-type': 'event' };
  const headers = Buffer.concat(
    Object.entries(fields).map(([name, value]) =>
      Buffer.from([name.length, ...Buffer.from(name), 7, 0, value.length, ...Buffer.from(value)]),
    ),
  );
  const payload = Buffer.from(JSON.stringify({ bytes: Buffer.from(json).toString('base64') }));
  const number = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
  const withSum = (...parts: Buffer[]): Buffer => Buffer.concat([...parts, number(crc32(Buffer.concat(parts)))]);
  return withSum(withSum(number(16 + headers.length + payload.length), number(headers.length)), headers, payload);
}
