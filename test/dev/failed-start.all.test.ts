import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NativeConnection } from '@temporalio/worker';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { openStore } from '../../src/store/open.ts';
import { createWorkers } from '../../src/worker/create-workers.ts';
import { describeHost } from '../../src/worker/host.ts';
import { installQuietRuntime } from '../../src/testing/runtime.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-start-'));
});
afterAll(() => rm(folder, { recursive: true }));

it('a worker that cannot be made leaves none of the others with the connection or the store', async () => {
  installQuietRuntime();
  const store = await openStore({ file: join(folder, 'mandate.db') });
  await store.migrate();
  const connection = await NativeConnection.connect({ address: inject('temporalAddress') });

  const making = createWorkers({
    host: describeHost(process.env, process.cwd()),
    connection,
    namespace: 'default',
    config: readConfig({ MANDATE_DATA: folder }),
    store,
    roles: ['worker', 'executor', 'agents'],
    makeDraftKey: true,
    bundle: { codePath: join(folder, 'no-bundle.js') },
  });

  await expect(making).rejects.toThrow(/ENOENT/);
  const { alive } = await store.executors.readStatus(new Date().toISOString());
  expect(alive).toEqual([]);
  // Refused for as long as a worker holds it.
  await connection.close();
  await store.close();
});
