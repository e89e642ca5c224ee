import { mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { Connection } from '@temporalio/client';
import { afterAll, beforeAll, expect, inject, it, onTestFinished, vi } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { REQUIRED_SEARCH_ATTRIBUTES, SEARCH_ATTRIBUTES } from '../../src/contract/ids.ts';
import { openEnvironment } from '../../src/dev/embedded-environment.ts';
import type { TemporalServer } from '../../src/dev/temporal-server.ts';
import {
  findMissingSearchAttributes,
  prepareSearchAttributes,
  registerSearchAttributes,
} from '../../src/temporal/registration.ts';
import { openMandate } from '../support/open-mandate.ts';
import { aCondition, aGate, aRunRequest } from '../support/pipelines.ts';
import { startTemporalServer } from '../support/temporal-server.ts';
import { startWithoutOperatorService } from '../support/without-operator-service.ts';

let server: TemporalServer;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-registration-'));
  server = await startTemporalServer({
    binary: inject('temporalBinary'),
    uiPort: null,
    namespaces: ['bare', 'partly', 'new', 'earlier'],
  });
});
afterAll(async () => {
  await server.stop();
  await rm(folder, { recursive: true });
});

async function connected<T>(address: string, work: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await Connection.connect({ address });
  try {
    return await work(connection);
  } finally {
    await connection.close();
  }
}

it.each([
  ['PermissionDenied', 7],
  ['Unimplemented', 12],
])('a server that answers %s to administration is checked by queries', async (_, status) => {
  const wanted = Object.entries(SEARCH_ATTRIBUTES);
  const first = Object.fromEntries(wanted.slice(0, 1));
  await connected(server.address, (direct) => registerSearchAttributes(direct, 'partly', first));
  await connected(server.address, (direct) => registerSearchAttributes(direct, 'default', SEARCH_ATTRIBUTES));
  const cloud = await startWithoutOperatorService(server.address, status);

  await connected(cloud.address, async (connection) => {
    await registerSearchAttributes(connection, 'default', SEARCH_ATTRIBUTES);
    expect(await findMissingSearchAttributes(connection, 'partly', SEARCH_ATTRIBUTES)).toEqual(wanted.slice(1));
    const refused = registerSearchAttributes(connection, 'bare', { MandateRun: 'Keyword', MandateTags: 'KeywordList' });
    await expect(refused).rejects.toThrow(
      'tcld namespace search-attributes add --namespace bare --search-attribute MandateRun=Keyword ' +
        '--search-attribute MandateTags=KeywordList\n' +
        'On a self-hosted server: temporal operator search-attribute create --namespace bare ' +
        '--name MandateRun --type Keyword --name MandateTags --type KeywordList',
    );
    await expect(findMissingSearchAttributes(connection, 'nope', SEARCH_ATTRIBUTES)).rejects.toThrow(
      'Temporal namespace "nope" not found',
    );
  });
  cloud.close();
});

it('a namespace that lacks MandateStatus and cannot add it completes runs', async () => {
  const namespace = 'earlier';
  await connected(server.address, (direct) => registerSearchAttributes(direct, namespace, REQUIRED_SEARCH_ATTRIBUTES));
  const cloud = await startWithoutOperatorService(server.address, 7);
  const obstacle = await connected(cloud.address, (connection) => prepareSearchAttributes(connection, namespace));
  cloud.close();
  const where = { address: server.address, namespace, bundle: inject('workflowBundle') };
  const mandate = await openMandate(where, { roles: ['worker'] });
  onTestFinished(() => mandate.stop());
  const args = [aRunRequest([aCondition('false', [aGate()])])];

  const run = await mandate.client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: 'one', args });

  expect(obstacle).toContain('--search-attribute MandateStatus=Keyword');
  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect((await run.describe()).memo).toEqual({ status: 'completed' });
});

it('a session on a server of the user sets up its namespace', async () => {
  const env = { TEMPORAL_ADDRESS: server.address, TEMPORAL_NAMESPACE: 'new', MANDATE_DATA: folder };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);

  const environment = await openEnvironment({
    config: readConfig(env),
    env,
    onProgress: () => undefined,
  }).finally(() => vi.unstubAllEnvs());

  expect(await findMissingSearchAttributes(environment.connection, 'new', SEARCH_ATTRIBUTES)).toEqual([]);
  await environment.close();
});
