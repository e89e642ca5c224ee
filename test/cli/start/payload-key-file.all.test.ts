import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkEncryption } from '../../../src/cli/setup/doctor-encryption.ts';
import { prepareEncryption } from '../../../src/cli/start/encryption.ts';
import { PAYLOAD_KEY_FILE, readPayloadKeyFile, savePayloadKeyFile } from '../../../src/config/payload-key-file.ts';
import { updateServerFile } from '../../../src/config/server-file.ts';
import { SERVER_FILE_NAME } from '../../../src/files/configuration.ts';
import { createServerFolder, PUBLIC_URL } from './server-folder.ts';

async function startOnce() {
  const server = createServerFolder();
  await server.plan();
  const start = (env = {}) => prepareEncryption(server.config(env), { MANDATE_DATA: server.folder, ...env });
  const { payloadKeys } = start();
  return { ...server, start, payloadKeys };
}

it("doesn't replace a lost key file, unless it's given keys", async () => {
  const { folder, write, start, payloadKeys } = await startOnce();
  write('temporal.db', 'waiting runs');
  rmSync(join(folder, PAYLOAD_KEY_FILE));

  expect(start).toThrow(`${PAYLOAD_KEY_FILE} is missing`);
  expect(() => start({ MANDATE_PAYLOAD_KEYS: 'none' })).toThrow(`${PAYLOAD_KEY_FILE} is missing`);
  expect(existsSync(join(folder, PAYLOAD_KEY_FILE))).toBe(false);
  expect(start({ MANDATE_PAYLOAD_KEYS: payloadKeys })).toMatchObject({
    payloadKeys,
    encryptedSinceMs: expect.any(Number) as number,
  });
});

it('keeps its key after a rollback, and accepts the plain data from before the second upgrade', async () => {
  const { folder, start, payloadKeys } = await startOnce();
  savePayloadKeyFile(folder, { ...readPayloadKeyFile(folder), encryptedSince: new Date(1000).toISOString() });
  expect(start().encryptedSinceMs).toBe(1000);

  updateServerFile(folder, { hasPayloadKeyFile: undefined });
  const upgradedMs = Date.now();
  const upgraded = start();

  expect(upgraded.payloadKeys).toBe(payloadKeys);
  expect(upgraded.encryptedSinceMs).toBeGreaterThanOrEqual(upgradedMs);
});

it('lets doctor say whether the server encrypts', async () => {
  const { folder, config, start } = await startOnce();
  updateServerFile(folder, { temporal: 'embedded' });
  const diagnose = (): string[] => checkEncryption(config()).map(({ status, detail }) => `${status}: ${detail}`);

  expect(diagnose()).toEqual([expect.stringMatching(/^ok: on since/)]);
  start({ MANDATE_PAYLOAD_KEYS: 'none' });
  expect(diagnose()).toEqual([expect.stringMatching(/^warn: off, so/)]);
  savePayloadKeyFile(folder, { ...readPayloadKeyFile(folder), awaitsWorkers: true });
  expect(diagnose()).toEqual([expect.stringMatching(/^warn: off until your own workers/)]);
  rmSync(join(folder, PAYLOAD_KEY_FILE));
  expect(diagnose()).toEqual([expect.stringMatching(/^fail: .* is missing/)]);
});

it("doesn't take the adoption of a folder without its server file for an upgrade", async () => {
  const server = await startOnce();
  const { folder, start } = server;
  savePayloadKeyFile(folder, { ...readPayloadKeyFile(folder), encryptedSince: new Date(1000).toISOString() });
  rmSync(join(folder, SERVER_FILE_NAME));

  await server.plan({ url: PUBLIC_URL, adopt: true });

  expect(start().encryptedSinceMs).toBe(1000);
});
