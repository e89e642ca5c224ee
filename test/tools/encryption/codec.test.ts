import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Payload } from '@temporalio/common';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { createDataConverter, EncryptionPlugin } from '../../../packages/tools/encryption/index.ts';
import { readKeyId } from '../../../packages/tools/shared/encrypted.ts';
import { ACTIVITY, addMetadata } from '../../../packages/tools/shared/payload-place.ts';
import { VECTORS } from './vectors.ts';

const DIGITS = 'ab'.repeat(32);

afterEach(() => void vi.unstubAllEnvs());

function toPayload(name: string): Payload {
  const { metadata = {}, data = '' } = VECTORS.payloads[name] ?? {};
  const entries = Object.entries(metadata).map(([key, text]) => [key, Buffer.from(text)]);
  return { metadata: Object.fromEntries(entries), data: Buffer.from(data, 'base64') };
}

function findName({ metadata, data }: Payload): string | undefined {
  const entries = Object.entries(metadata ?? {}).map(([key, bytes]) => [key, Buffer.from(bytes).toString()]);
  const written = { metadata: Object.fromEntries(entries), data: Buffer.from(data ?? []).toString('base64') };
  return Object.keys(VECTORS.payloads).find((name) => isDeepStrictEqual(VECTORS.payloads[name], written));
}

async function findEncryptingKey(keys?: string): Promise<string | null> {
  const [codec] = createDataConverter(keys).payloadCodecs ?? [];
  const [encoded = {}] = (await codec?.encode([toPayload('plain')])) ?? [];
  expect((await codec?.decode([encoded]))?.map(findName)).toEqual(['plain']);
  return readKeyId(encoded) ?? null;
}

async function tryCase(keys: string, payload: string): Promise<object> {
  const [codec] = createDataConverter(keys).payloadCodecs ?? [];
  const [decoded = {}] = (await codec?.decode([toPayload(payload)])) ?? [];
  return { decoded: findName(decoded), encryptsWith: await findEncryptingKey(keys) };
}

it.each(VECTORS.cases)('$name', async ({ keys, payload, expected }) => {
  expect(await tryCase(keys, payload).catch((error: Error) => ({ error: error.message }))).toEqual(expected);
});

/** Calls the plugin's codec and its interceptor, as the SDK does. Returns the refusal, or null. */
function openWorker(keys: string, activity: { workflowId?: string; activityId: string }) {
  const { dataConverter, interceptors } = new EncryptionPlugin(keys).configureWorker({ taskQueue: 'any' });
  const { workflowId, activityId } = activity;
  const ids = { activityId, ...(workflowId && { workflowExecution: { workflowId } }) };
  return async (input: Payload[], activityType = 'pay'): Promise<string | null> => {
    // Each task arrives in a turn of its own.
    await setImmediate();
    const context = { type: 'activity', namespace: 'default', isLocal: false, ...activity } as const;
    const args = (await dataConverter?.payloadCodecs?.[0]?.decode(input, context)) ?? [];
    const started = { info: { ...ids, activityType } } as Parameters<ActivityInterceptorsFactory>[0];
    const { inbound } = interceptors?.activity?.[0]?.(started) ?? {};
    // Another plugin's interceptor may come first, and wait.
    await setImmediate();
    try {
      await inbound?.execute?.({ args, headers: {} }, async () => undefined);
      return null;
    } catch (error) {
      return (error as Error).message;
    }
  };
}

it.each(VECTORS.inputs)('a worker judges $name', async ({ activity, payloads, refusals }) => {
  const [sender] = createDataConverter(`one:${DIGITS}`).payloadCodecs ?? [];
  const plain = toPayload('plain');
  const encrypting = payloads.map(async (each) => (each ? sender?.encode([addMetadata(plain, each)]) : [plain]));
  const input = (await Promise.all(encrypting)).flatMap((each) => each ?? []);
  const offer = openWorker(`one:${DIGITS}`, activity);

  for (const refusal of refusals) expect((await offer(input)) ?? 'It runs.').toContain(refusal ?? 'It runs.');
  expect(await openWorker(`none,one:${DIGITS}`, activity)(input)).toBeNull();
});

it('runs another activity under the same IDs, as after a workflow has continued as new', async () => {
  const activity = { workflowId: 'loop', activityId: '1' };
  const context = { type: 'activity', namespace: 'default', isLocal: false, ...activity } as const;
  const [sender] = createDataConverter(`one:${DIGITS}`).payloadCodecs ?? [];
  const encryptFor = async (name: string): Promise<Payload[]> =>
    (await sender?.encode([addMetadata(toPayload('plain'), { [ACTIVITY]: name })], context)) ?? [];
  const offer = openWorker(`one:${DIGITS}`, activity);

  expect(await offer(await encryptFor('readOrder'), 'readOrder')).toBeNull();
  expect(await offer(await encryptFor('pay'), 'pay')).toBeNull();
  expect(await offer(await encryptFor('readOrder'), 'pay')).toContain("wasn't encrypted for this activity");
});

it("refuses to replace a worker's own codec", () => {
  const options = { taskQueue: 'any', dataConverter: createDataConverter('') };

  expect(() => new EncryptionPlugin('').configureWorker(options)).toThrow('dataConverter');
});

it('reads the keys from the variable or its file, unless it is given some', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'payload-keys-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'keys'), `file:${DIGITS}\n`);

  vi.stubEnv('MANDATE_PAYLOAD_KEYS', `variable:${DIGITS}`);
  expect(await findEncryptingKey()).toBe('variable');
  expect(await findEncryptingKey(`given:${DIGITS}`)).toBe('given');
  vi.stubEnv('MANDATE_PAYLOAD_KEYS_FILE', join(folder, 'keys'));
  expect(() => createDataConverter()).toThrow(/^Both /);
  vi.stubEnv('MANDATE_PAYLOAD_KEYS', '');
  expect(await findEncryptingKey()).toBe('file');
});

it("doesn't quote a key that is in the variable for its file", () => {
  vi.stubEnv('MANDATE_PAYLOAD_KEYS_FILE', `one:${DIGITS}`);

  expect(() => createDataConverter()).toThrow(/^MANDATE_PAYLOAD_KEYS_FILE (?!.*abab).*ENOENT/);
});
