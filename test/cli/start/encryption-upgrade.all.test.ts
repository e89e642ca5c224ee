import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { WorkflowHandle } from '@temporalio/client';
import { expect, it, onTestFinished } from 'vitest';
import { createDataConverter } from '../../../src/client.ts';
import { updateServerFile } from '../../../src/config/server-file.ts';
import { openLeaveServer, waitForRequest, type LeaveServer } from './leave-server.ts';

const OFF = { MANDATE_PAYLOAD_KEYS: 'none' };
const AWAITS_WORKERS = 'your own workers need the payload key';

async function openUnencrypted(hasWorkers: boolean): Promise<LeaveServer> {
  const server = await openLeaveServer({ hasWorkers, env: OFF });
  onTestFinished(() => server.remove());
  return server;
}

/** Earlier releases left plain histories and no key. */
async function upgrade(server: LeaveServer): Promise<void> {
  await server.stop();
  rmSync(join(server.cli.folder, 'payload-keys.json'));
  updateServerFile(server.cli.folder, { hasPayloadKeyFile: undefined });
  await server.start();
}

async function restart(server: LeaveServer, env = {}): Promise<void> {
  await server.stop();
  await server.start(env);
}

async function approve(server: LeaveServer, run: WorkflowHandle): Promise<void> {
  const { requestId } = await waitForRequest(run);
  await server.cli.json(['approve', requestId], { MANDATE_TOKEN: server.tokens.ben });
}

async function isEncrypting(server: LeaveServer): Promise<boolean> {
  const request = await waitForRequest(await server.startRun('release'));
  return request.title === undefined;
}

it('encrypts at the upgrade, can turn that off and on again, and finishes the runs of each period', async () => {
  const server = await openUnencrypted(false);
  const startWaiting = async (): Promise<WorkflowHandle> => {
    const run = await server.startRun('release');
    await waitForRequest(run);
    return run;
  };
  const beforeUpgrade = await startWaiting();

  await upgrade(server);
  expect(await isEncrypting(server)).toBe(true);
  const [encrypted, throughBoth] = [await startWaiting(), await startWaiting()];
  await approve(server, beforeUpgrade);
  expect(await beforeUpgrade.result()).toMatchObject({ status: 'completed' });

  await restart(server, OFF);
  expect(await isEncrypting(server)).toBe(false);
  await approve(server, encrypted);
  expect(await encrypted.result()).toMatchObject({ status: 'completed', pipeline: 'release' });
  // Adds a plain result to its history.
  await throughBoth.executeUpdate('operate', { args: [{ order: 'pause', by: 'nobody' }] });

  await restart(server);
  expect(await isEncrypting(server)).toBe(true);
  await approve(server, throughBoth);
  expect(await throughBoth.result()).toMatchObject({ status: 'completed' });
});

it("waits until the user's workers have the key, and then finishes their plan", async () => {
  const server = await openUnencrypted(true);
  const run = await server.startRun('leave');
  await server.withWorker({ taskQueue: 'agents' }, () => waitForRequest(run));

  await upgrade(server);
  expect(server.log()).toContain(AWAITS_WORKERS);
  expect(await isEncrypting(server)).toBe(false);
  const keys = await server.printKeys();
  await restart(server, { MANDATE_PAYLOAD_KEYS: keys });
  await restart(server);

  expect(server.log()).not.toContain(AWAITS_WORKERS);
  expect(await isEncrypting(server)).toBe(true);
  await approve(server, run);
  const dataConverter = createDataConverter(keys);
  const activities = { bookLeave: async () => ({ booked: true }) };
  await server.withWorker({ taskQueue: 'hr', activities, dataConverter }, () =>
    server.withWorker({ taskQueue: 'agents', dataConverter }, () => run.result()),
  );
  const report = await (await server.connectWithKey()).workflow.getHandle(run.workflowId).result();
  expect(report).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
});

it('also waits for workers that only Temporal knows of', async () => {
  const server = await openUnencrypted(false);
  const { workflow } = server.keyless;
  await workflow.start('refund', { taskQueue: 'shop', workflowId: 'refund' });
  await expect.poll(async () => (await workflow.count('TaskQueue = "shop"')).count, { timeout: 30_000 }).toBe(1);

  await upgrade(server);

  expect(server.log()).toContain(AWAITS_WORKERS);
});

it('restores a backup into a folder that has got another key in the meantime', async () => {
  const server = await openLeaveServer({ hasWorkers: false });
  onTestFinished(() => server.remove());
  const { cli, tokens } = server;
  const run = await server.startRun('release');
  await waitForRequest(run);
  const backup = `${cli.folder}-backup`;
  onTestFinished(() => rmSync(backup, { recursive: true, force: true }));
  const keys = await server.printKeys();
  await cli.json(['backup', backup], { MANDATE_TOKEN: tokens.ada });
  await server.stop();
  const remove = (...names: string[]) => names.forEach((name) => rmSync(join(cli.folder, name), { force: true }));
  const databases = ['mandate.db', 'temporal.db'].flatMap((name) => [name, `${name}-wal`, `${name}-shm`]);
  remove(...databases, 'server.json', 'payload-keys.json');
  await server.start();
  await server.stop();
  remove(...databases);
  expect(readFileSync(join(cli.folder, 'payload-keys.json'), 'utf8')).not.toContain(keys);

  await cli.json(['restore', backup], { MANDATE_TOKEN: tokens.ada });
  await server.start();

  expect((await server.printKeys()).split(',')[0]).toBe(keys);
  const withKey = (await server.connectWithKey()).workflow.getHandle(run.workflowId);
  expect(await waitForRequest(withKey)).toMatchObject({ title: 'Release?' });
});
