import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createMandate } from '../src/client.ts';
import { actionWorkflowId } from '../src/contract/ids.ts';
import { auditDatabase } from '../src/server/record/audit.ts';
import type { Agents } from './agents.ts';
import type { Approver } from './approver.ts';
import type { Environment } from './environment.ts';
import type { Invoices } from './invoices/invoices.ts';
import { ALLOWED_AMOUNT, DENIED_ABOVE, planBatch, type Job } from './jobs.ts';
import type { Restore } from './restore-notes.ts';
import type { Random } from './random.ts';
import { prepareRestrictions } from './restrictions.ts';
import type { Runs } from './runs/runs.ts';

interface Cast {
  readonly agents: Agents;
  readonly approver: Approver;
  readonly runs: Runs;
  readonly invoices: Invoices;
  readonly random: Random;
}

/** The answer of `mandate restored --accept`. */
interface Accepted extends Pick<Restore, 'gap'> {
  readonly restrictions?: Pick<Restore, 'unknownSince'>;
}

const LOOK_MS = 200;

/**
 * Makes a backup while an agent works, loses the database later, and restores it as the manual says. The agent then
 * tries all its jobs again, as if its queue had been restored too. Other agents are restricted after the backup.
 * Workflow agents are in flight during both the backup and the loss.
 */
export async function loseAndRestore(
  environment: Environment,
  temporalData: Restore['temporal'],
  { agents, approver, runs, invoices, random }: Cast,
): Promise<Restore> {
  const { folder, temporal, workers, executors, servers } = environment;
  const pools = [workers, executors, servers, runs.worker];
  const restoredRuns = runs.planRestore(temporalData);
  const restoredInvoices = invoices.planRestore(temporalData);
  const agent = `payer-${temporalData}`;
  await agents.add(agent);
  const [restrictions] = await Promise.all([
    prepareRestrictions(environment, temporalData),
    restoredRuns.advance('atBackup'),
    restoredInvoices.beforeBackup(),
  ]);
  const plan = (): Job[] => planBatch(random, agent);
  const [early, late, last, fresh] = [plan(), plan(), plan(), plan()];
  // These wait in the backup, and are decided and paid after it.
  const open = plan().filter(({ amount }) => amount > ALLOWED_AMOUNT && amount <= DENIED_ABOVE);

  for (const { id } of open) approver.postponed.add(id);
  const before = agents.work([...early, ...open]);
  await Promise.race([before, waitFor(() => open.every(({ id }) => approver.seen.has(id)))]);
  const backup = path.join(folder, `backup-${temporalData}`);
  const temporalCopy = `${backup}.db`;
  const backupAtMs = Date.now();
  if (temporalData === 'old') await temporal.copyTo(temporalCopy);
  await environment.run('backup', backup);
  const backedUpAtMs = Date.now();
  approver.postponed.clear();
  await Promise.all([
    before,
    agents.work(late),
    restrictions.make(),
    restoredRuns.advance('atLoss'),
    restoredInvoices.beforeLoss(),
  ]);

  const interrupted = agents.work(last);
  await sleep(random.int(500, 2_000));
  await Promise.all([...pools.map((pool) => pool.stop()), approver.stop()]);
  const lostAtMs = Date.now();
  const ledger = await auditDatabase(environment.store);
  const remembered = temporalData === 'current' ? await listCompleted(environment, approver, backupAtMs) : [];
  if (temporalData !== 'current') await temporal.replaceData(temporalData === 'old' ? temporalCopy : undefined);
  await environment.restore(backup);
  await waitFor(() => !agents.isPaying());
  const restoredAtMs = Date.now();

  const again = Promise.all([
    interrupted,
    agents.work([...early, ...open, ...late, ...last, ...fresh]),
    restoredRuns.finish(restoredAtMs),
  ]);
  for (const pool of pools) pool.start();
  await Promise.all([workers.complete(), servers.complete()]);
  const { gap, unknownSince } = await resume(environment);
  approver.start();
  const all = Promise.all([again, restoredInvoices.afterRestore()]);
  // Temporal lists its results with a delay, so Mandate may find further ones and stop again.
  while ((await Promise.race([all, sleep(LOOK_MS)])) === undefined)
    if ((await environment.store.globalStops.getGlobalStop()) !== undefined) await resume(environment);

  const closedAtMs = Date.now();
  if (gap !== undefined)
    await environment.run('restored', '--close-gap', '--reason', 'compared with the bank', '--as', 'olga');
  const restricted = await restrictions.tryPayments();
  const times = { backupAtMs, backedUpAtMs, lostAtMs, restoredAtMs, closedAtMs };
  const ledgerFault = ledger.ok ? undefined : ledger.broken.reason;
  return { temporal: temporalData, ...times, gap, remembered, restricted, unknownSince, ledgerFault };
}

/** Accepts the results that Temporal knows, and ends the global stop. Returns what Mandate says is lost. */
async function resume(environment: Environment): Promise<Pick<Restore, 'gap' | 'unknownSince'>> {
  const { client, calls, store } = environment;
  const mandate = createMandate(client);
  for (;;) {
    const { gap, restrictions } = (await environment.run('restored', '--accept', '--as', 'olga')) as Accepted;
    const steps = (await store.globalStops.getGlobalStop())?.still ?? [];
    for (const step of steps)
      await calls.attempt('resume', () => mandate.resume({ scope: 'everything' }, { by: 'olga', reason: step }));
    if ((await store.globalStops.getGlobalStop()) === undefined)
      return { gap, unknownSince: restrictions?.unknownSince };
  }
}

/** Returns the requests that were decided since a time, and whose results Temporal has. */
async function listCompleted({ client, calls }: Environment, approver: Approver, sinceMs: number): Promise<string[]> {
  const completed: string[] = [];
  for (const { requestId, acceptedAtMs = 0 } of approver.decisions) {
    if (acceptedAtMs < sinceMs) continue;
    const handle = client.workflow.getHandle(actionWorkflowId(requestId));
    const described = await calls.attempt('describe', () => handle.describe());
    if (described?.status.name === 'COMPLETED') completed.push(requestId);
  }
  return completed;
}

async function waitFor(isMet: () => boolean): Promise<void> {
  while (!isMet()) await sleep(LOOK_MS);
}
