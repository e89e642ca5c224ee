import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterEach, beforeEach, expect, inject, it, vi } from 'vitest';
import { checkSetUp } from '../../../src/cli/setup/doctor-checks.ts';
import { formatFindings } from '../../../src/cli/setup/doctor-text.ts';
import type { Diagnosis } from '../../../src/cli/setup/diagnosis.ts';
import { findClosedPort } from '../../support/closing-server.ts';
import { openMandate } from '../../support/open-mandate.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-doctor-'));
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

async function findingsOf(settings: Record<string, string> = {}): Promise<Record<string, Diagnosis>> {
  for (const [name, value] of Object.entries(settings)) vi.stubEnv(name, value);
  const findings = await checkSetUp({ MANDATE_DATA: folder, ...settings });
  return Object.fromEntries(findings.map((finding) => [finding.check, finding]));
}

it('suggests a restart after an interrupted first start', async () => {
  await writeFile(path.join(folder, 'temporal.db'), '');

  expect((await findingsOf())['database']).toMatchObject({
    status: 'warn',
    detail: 'no database, because the first start was interrupted',
    todo: 'restart Mandate with: mandate dev',
  });
});

it('prints problems last with their fixes, and only names what is routine or not set up', async () => {
  await writeFile(path.join(folder, 'temporal.db'), '');
  const findings = Object.values(await findingsOf({ MANDATE_WEBHOOK_URLS: 'https://hooks.example/' })).filter(
    ({ check }) => ['settings', 'server', 'database', 'web hooks', 'slack', 'mail out'].includes(check),
  );

  const format = (all: boolean): string[] => stripVTControlCharacters(formatFindings(findings, all)).split(/\n+/);

  expect(format(false)).toEqual([
    'Passed:     settings',
    'Not set up: slack, outgoing email',
    'For details, run: mandate doctor --all',
    expect.stringMatching(/^ok +server /),
    expect.stringMatching(/^warn +database /),
    expect.stringMatching(/^ +fix: restart/),
    expect.stringMatching(/^fail +webhooks /),
    expect.stringMatching(/^ +fix: set MANDATE_WEBHOOK_SECRET/),
    '1 problem, 1 warning.',
  ]);
  expect(format(true).filter((line) => line.startsWith('ok'))).toHaveLength(4);
});

it('reports an unreachable database once, and skips the checks that need it', async () => {
  const found = await findingsOf({ DATABASE_URL: `postgres://mandate@127.0.0.1:${await findClosedPort()}/mandate` });
  const findings = Object.values(found);

  expect(findings.filter(({ detail }) => detail.includes('PostgreSQL'))).toMatchObject([
    { check: 'database', status: 'fail' },
  ]);
  for (const check of ['retention', 'executor', 'phones', 'deliveries', 'trust', 'rule'])
    expect(found[check]).toMatchObject({ status: 'fail', skipped: true });
  expect(formatFindings(findings, false)).toMatch(/^Skipped: +retention, executor/m);
});

it('says to restore a database that was there', async () => {
  await writeFile(path.join(folder, 'temporal.db'), '');
  await writeFile(path.join(folder, 'draft-key.json'), '');

  expect((await findingsOf())['database']).toMatchObject({
    status: 'fail',
    todo: 'restore the database from a backup',
  });
});

it('names the roles that no process has, and the missing draft key, with the commands to run', async () => {
  const address = inject('temporalAddress');
  const there = await openMandate(
    { address, namespace: 'default', bundle: inject('workflowBundle') },
    { roles: ['agents'] },
  );

  const found = await findingsOf({ TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: 'default' });
  const withKey = await findingsOf({ TEMPORAL_ADDRESS: address, MANDATE_DRAFT_KEYS: `first:${'ab'.repeat(32)}` });
  const config = path.join(folder, 'mandate.yaml');
  await writeFile(config, "model: { url: 'http://127.0.0.1:9/v1', name: small }");
  const withModel = await findingsOf({ TEMPORAL_ADDRESS: address, MANDATE_CONFIG: config });
  await there.stop();

  expect(found['role agents']).toMatchObject({ status: 'ok', detail: '1 running' });
  expect(found['role worker']).toMatchObject({ status: 'warn', todo: 'run: mandate worker --roles worker' });
  expect(found['role executor']).toMatchObject({ status: 'warn', todo: 'run: mandate worker --roles executor' });
  expect(found).not.toHaveProperty('role models');
  expect(withModel['role models']).toMatchObject({ status: 'warn', todo: 'run: mandate worker --roles models' });
  expect(found['draft key']).toMatchObject({
    status: 'fail',
    todo: expect.stringContaining('MANDATE_DRAFT_KEYS=first:$(openssl rand -hex 32)') as string,
  });
  expect(withKey['draft key']).toMatchObject({ status: 'ok' });
});

it('blames no draft key while Temporal cannot be used', async () => {
  const found = await findingsOf({ TEMPORAL_ADDRESS: inject('temporalAddress'), TEMPORAL_NAMESPACE: 'unheard-of' });

  expect(found['namespace']).toMatchObject({ status: 'fail' });
  expect(found['search attributes']).toMatchObject({ skipped: true });
  expect(found['draft key']).toMatchObject({ status: 'ok', detail: expect.stringContaining('not checked') as string });
});

it('warns about unencrypted web hooks to other machines', async () => {
  const local = ['http://localhost:8080/in', 'http://127.0.0.1/', 'http://[::1]/', 'https://hooks.example/'];
  const remote = ['http://localhost.example.org/', 'http://127.0.0.1.example.org/'];
  const findings = await findingsOf({
    MANDATE_WEBHOOK_URLS: [...local, ...remote].join(','),
    MANDATE_WEBHOOK_SECRET: `whsec_${'ab'.repeat(16)}`,
  });

  expect(findings['web hooks']).toMatchObject({
    status: 'warn',
    detail: `unencrypted URLs: ${remote.join(', ')}`,
  });
});
