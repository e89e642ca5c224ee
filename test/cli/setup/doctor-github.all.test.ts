import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checkSetUp } from '../../../src/cli/setup/doctor-checks.ts';
import type { Diagnosis } from '../../../src/cli/setup/diagnosis.ts';
import { openStore } from '../../../src/store/open.ts';
import { startFakeStatuses, type FakeStatuses } from '../../support/fake-statuses.ts';

let github: FakeStatuses;
let folder: string;
beforeAll(async () => {
  github = await startFakeStatuses();
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-doctor-'));
  const gate = '{ kind: gate, name: accept, approval: { approvers: [{ id: ana }] } }';
  await writeFile(path.join(folder, 'review.yaml'), `{ name: review, stages: [${gate}] }`);
  await writeFile(
    path.join(folder, 'mandate.yaml'),
    'events: { github: [{ on: push, repos: [a/b], run: review.yaml }] }',
  );
});
afterAll(async () => {
  await github.close();
  await rm(folder, { recursive: true, force: true });
});

async function find(check: string, env: Record<string, string> = {}): Promise<Diagnosis | undefined> {
  const findings = await checkSetUp({
    MANDATE_DATA: folder,
    MANDATE_CONFIG: path.join(folder, 'mandate.yaml'),
    MANDATE_GITHUB_URL: github.url,
    MANDATE_GITHUB_STATUS_TOKEN: github.token,
    MANDATE_GITHUB_EVENTS_SECRET: 'a secret of this test',
    ...env,
  });
  return findings.find((each) => each.check === check);
}

it.each<[name: string, value: string, status: string]>([
  ['MANDATE_GITHUB_EVENTS_SECRET', '', 'fail'],
  ['MANDATE_GITHUB_STATUS_TOKEN', '', 'warn'],
  ['MANDATE_GITHUB_STATUS_TOKEN', 'github_pat_expired', 'fail'],
])('names %s if it is "%s"', async (name, value, status) => {
  expect(await find('github', { [name]: value })).toMatchObject({ status, todo: expect.stringContaining(name) });
});

it('names the status to require, and a status that GitHub has refused', async () => {
  expect(await find('github')).toMatchObject({ status: 'ok', detail: expect.stringContaining('mandate/review') });

  const store = await openStore({ file: path.join(folder, 'mandate.db') });
  await store.migrate();
  const commit = { repo: 'a/b', sha: 'f'.repeat(40), context: 'mandate/review', subject: null, page: null };
  await store.githubRuns.add({ ...commit, run: 'r', authors: [], createdAt: new Date().toISOString() });
  await store.githubRuns.saveReported('r', 'running', '404 Not Found');
  await store.close();

  expect(await find('github')).toMatchObject({ status: 'warn', todo: '404 Not Found' });
});

it.each([
  ['acme.webhook.office.com', 'warn'],
  ['prod-01.westeurope.logic.azure.com', 'warn'],
  ['default1.2.environment.api.powerplatform.com', 'ok'],
])('rates the address of Teams at %s as %s', async (host, status) => {
  expect(await find('channels', { MANDATE_NOTIFY_WEBHOOKS: `team https://${host}/x` })).toMatchObject({ status });
});
