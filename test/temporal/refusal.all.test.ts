import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createSecureServer, createServer, type SecureServerOptions } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NativeConnection } from '@temporalio/worker';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { findEnvironment } from '../../src/dev/environment.ts';
import { explainRefusal } from '../../src/temporal/refusal.ts';
import { readTemporalSettings } from '../../src/temporal/settings.ts';
import { GRPC } from '../../src/lib/grpc-status.ts';
import { explainTlsRefusal } from '../../src/temporal/tls-refusal.ts';
import { installQuietRuntime } from '../../src/testing/runtime.ts';
import { SELF_SIGNED } from '../support/self-signed.ts';

/** Starts a gRPC server that answers each call with a status. Returns its settings, and the keys that it has seen. */
async function startRefusing(status: number) {
  const keys = new Set<string | undefined>();
  const server = createServer().on('stream', (stream, headers) => {
    keys.add(headers.authorization);
    const refusal = { 'grpc-status': String(status), 'grpc-message': 'Request unauthorized.' };
    stream.respond({ ':status': 200, 'content-type': 'application/grpc', ...refusal }, { endStream: true });
  });
  server.on('session', (session) => onEnd.push(() => session.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'mandate-key-'));
  const onEnd = [() => void server.close(), () => rmSync(folder, { recursive: true })];
  onTestFinished(() => onEnd.forEach((end) => end()));
  writeFileSync(join(folder, 'key'), 'expired-key\n');
  const env = {
    TEMPORAL_ADDRESS: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    TEMPORAL_API_KEY_FILE: join(folder, 'key'),
    TEMPORAL_TLS: 'false',
  };
  return { env, keys };
}

describe.each([
  [GRPC.UNAUTHENTICATED, 'rejected the credentials'],
  [GRPC.PERMISSION_DENIED, 'denied access'],
])('a server that answers with the status %i', (status, words) => {
  it('gets the key of a command from its file, and is named as refusing', async () => {
    const { env, keys } = await startRefusing(status);

    await expect(findEnvironment(readConfig(env), env)).rejects.toThrow(`${env.TEMPORAL_ADDRESS} ${words}`);
    expect([...keys]).toEqual(['Bearer expired-key']);
  });

  it('is named as refusing by a worker', async () => {
    const { env, keys } = await startRefusing(status);
    installQuietRuntime();
    const error = await NativeConnection.connect(readTemporalSettings(env).connectionOptions).catch((e: unknown) => e);

    expect(explainRefusal(error) ?? String(error)).toContain(words);
    expect([...keys]).toEqual(['Bearer expired-key']);
  });
});

describe('a server with TLS', () => {
  const TRUSTED = { TEMPORAL_TLS_SERVER_CA_CERT_DATA: SELF_SIGNED.cert, TEMPORAL_TLS_SERVER_NAME: 'hooks.example' };

  async function start(options: SecureServerOptions | undefined, settings: NodeJS.ProcessEnv) {
    const server = options === undefined ? createServer() : createSecureServer({ ...SELF_SIGNED, ...options });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    return { TEMPORAL_ADDRESS: address, TEMPORAL_TLS: 'true', ...settings };
  }

  it.each([
    ['has a name of its own', {}, { ...TRUSTED, TEMPORAL_TLS_SERVER_NAME: 'other.example' }, 'does not accept'],
    ['wants a certificate', { requestCert: true }, TRUSTED, 'rejected the client certificate'],
    ['turns out to have none', undefined, TRUSTED, "doesn't use TLS"],
    ['accepts the settings', {}, TRUSTED, 'no refusal'],
  ])('that %s is told apart', async (_, options, settings, words) => {
    const env = await start(options, settings);
    const { tls } = readTemporalSettings(env).connectionOptions;

    expect((await explainTlsRefusal(env.TEMPORAL_ADDRESS, tls)) ?? 'no refusal').toContain(words);
  });

  it('of an unknown authority is named as such by a command', async () => {
    const env = await start({}, {});

    await expect(findEnvironment(readConfig(env), env)).rejects.toThrow('has a certificate that this machine does not');
  });
});

it('refuses a key that is given twice, or whose file is missing', () => {
  const env = { TEMPORAL_API_KEY_FILE: '/nonexistent/key' };

  expect(() => readTemporalSettings(env)).toThrow('TEMPORAL_API_KEY_FILE points to /nonexistent/key');
  expect(() => readTemporalSettings({ ...env, TEMPORAL_API_KEY: 'key' })).toThrow('Both TEMPORAL_API_KEY and');
});
