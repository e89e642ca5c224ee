import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { startChildWorker, type ChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';

const WORK = `echo $$ >> "$0/pids"; until [ -e "$0/end" ]; do echo '{"type":"heartbeat"}'; sleep 0.2; done; echo '{"type":"done"}'`;

let folder: string;
let env: Record<string, string>;
let mandate: Mandate;
let child: ChildWorker;
beforeEach(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-sleep-'));
  env = { MANDATE_CONFIG: path.join(folder, 'mandate.yaml') };
  await writeFile(path.join(folder, 'mandate.yaml'), 'heartbeatSeconds: 10\nlockSeconds: 30\n');
  mandate = await startMandate({ env, roles: [] });
});
afterEach(async () => {
  await child.kill();
  await mandate.stop();
  await rm(folder, { recursive: true });
});

function startRun(command: string[], limits = {}): Promise<{ runId: string }> {
  const stage = anAgentStage([], { task: 'release' });
  return createMandate(mandate.client).start(
    aRunRequest([{ ...stage, agent: { ...stage.agent, command, ...limits } }]),
  );
}

const readPids = async (): Promise<number[]> =>
  (await readFile(path.join(folder, 'pids'), 'utf8').catch(() => '')).split('\n').filter(Boolean).map(Number);

it('continues a program after its machine has slept longer than every limit', async () => {
  child = await startChildWorker(mandate, { roles: ['worker', 'agents'], env });
  const { runId } = await startRun(['sh', '-c', WORK, folder], { timeoutSeconds: 35, heartbeatSeconds: 15 });
  const pid = await until('the program', async () => (await readPids())[0]);
  const next = await startRun(['sh', '-c', `[ -e "$0/end" ] && echo '{"type":"done"}'`, folder]);
  await until('an agent that waits', async () => (await mandate.recorded(next.runId)).includes('agent.waits'));

  child.signal('SIGSTOP');
  process.kill(-pid, 'SIGSTOP');
  await sleep(40_000);
  child.signal('SIGCONT');
  await sleep(2_000);
  process.kill(-pid, 'SIGCONT');
  await sleep(6_000);
  await writeFile(path.join(folder, 'end'), '');

  const reports = await Promise.all([runId, next.runId].map((id) => createMandate(mandate.client).result(id)));
  expect(reports).toMatchObject([
    { status: 'completed', violations: [] },
    { status: 'completed', violations: [] },
  ]);
  expect(await readPids()).toEqual([pid]);
});

it('revokes an agent whose machine is silent while a worker watches', async () => {
  await mandate.work(['worker']);
  child = await startChildWorker(mandate, { roles: ['agents'], env });
  const { runId } = await startRun(['sh', '-c', WORK, folder]);
  await until('the program', async () => (await readPids())[0]);

  await child.kill();

  expect(await createMandate(mandate.client).result(runId)).toMatchObject({
    status: 'revoked',
    violations: [{ type: 'HEARTBEAT_TIMEOUT' }],
  });
});
