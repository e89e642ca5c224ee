import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NativeConnection } from '@temporalio/worker';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { findEnvironment } from '../../src/dev/environment.ts';
import { explainRefusal } from '../../src/temporal/refusal.ts';
import { readTemporalSettings } from '../../src/temporal/settings.ts';
import { GRPC } from '../../src/temporal/status-codes.ts';
import { quietRuntime } from '../support/open-mandate.ts';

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
  [GRPC.UNAUTHENTICATED, 'refuses the credentials'],
  [GRPC.PERMISSION_DENIED, 'refuses access'],
])('a server that answers with the status %i', (status, words) => {
  it('gets the key of a command from its file, and is named as refusing', async () => {
    const { env, keys } = await startRefusing(status);

    await expect(findEnvironment(readConfig(env), env)).rejects.toThrow(`${env.TEMPORAL_ADDRESS} ${words}`);
    expect([...keys]).toEqual(['Bearer expired-key']);
  });

  it('is named as refusing by a worker', async () => {
    const { env, keys } = await startRefusing(status);
    quietRuntime();
    const error = await NativeConnection.connect(readTemporalSettings(env).connectionOptions).catch((e: unknown) => e);

    expect(explainRefusal(error) ?? String(error)).toContain(words);
    expect([...keys]).toEqual(['Bearer expired-key']);
  });
});

it('refuses a key that is given twice, or whose file is missing', () => {
  const env = { TEMPORAL_API_KEY_FILE: '/nonexistent/key' };

  expect(() => readTemporalSettings(env)).toThrow('TEMPORAL_API_KEY_FILE names /nonexistent/key');
  expect(() => readTemporalSettings({ ...env, TEMPORAL_API_KEY: 'key' })).toThrow('Both TEMPORAL_API_KEY and');
});
