import { mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, inject, it, vi } from 'vitest';
import { checkSetUp } from '../../src/cli/setup/doctor-checks.ts';
import { openStore } from '../../src/store/open.ts';
import { runWorkerProcess } from '../../src/worker/process.ts';
import { startServerWith, type OwnServer } from '../support/impatient-server.ts';

let server: OwnServer;
let folder: string;
beforeAll(async () => {
  server = await startServerWith(inject('temporalBinary'), 'activity.enableStandalone=false');
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-not-ready-'));
  const store = await openStore({ file: path.join(folder, 'mandate.db') });
  await store.migrate();
  await store.close();
  vi.stubEnv('TEMPORAL_ADDRESS', server.address);
  vi.stubEnv('MANDATE_DATA', folder);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await server.stop();
  await rm(folder, { recursive: true });
});

it('a worker does not start where the server has no standalone activities, and says which setting is missing', async () => {
  await expect(runWorkerProcess(['worker'], () => undefined)).rejects.toMatchObject({
    name: 'NotReady',
    message: expect.stringContaining('Set activity.enableStandalone: true') as string,
  });
});

it('doctor says so too', async () => {
  const findings = await checkSetUp(process.env);

  expect(findings.find(({ check }) => check === 'standalone activities')).toMatchObject({
    status: 'fail',
    todo: "set activity.enableStandalone: true in the Temporal server's dynamic configuration",
  });
});
