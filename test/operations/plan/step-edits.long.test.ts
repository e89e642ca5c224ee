import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { actionWorkflowId, approvalWorkflowId } from '../../../src/contract/ids.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { backUp } from '../../support/backup.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { findColumns, pruneContent } from '../../support/erasure.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';
import { BOTH_APPROVE, charge, Fees, remind } from '../../workflows/plan/fees.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';
import { restoreBackup } from './restore-backup.ts';
import { finish, listRows } from './world.ts';

const LOWER_FEE = { edits: { corrections: { 2: { amount: 2500 } } } };

describeOnSharedDatabases('a signed correction', (useDatabase) => {
  const world = new Fees();
  beforeAll(async () => {
    const { DATABASE_URL: url } = await useDatabase();
    await world.openWithProofs(url === undefined ? undefined : { url });
  });
  afterAll(() => world.close());

  it('binds a restart, verifies, and is erased with its run', async () => {
    const { mandate } = world;
    const { run, planId } = await world.plan([remind('Birch', 'Dear Quistgaard'), charge('Birch')], {
      approval: BOTH_APPROVE,
    });
    await world.approve(planId, { edits: { corrections: { 1: { body: 'Dear Zwicknagel' }, 2: { amount: 2500 } } } });
    await world.approve(planId, {}, 'fay');
    await finish(run);
    const restart = new Run(world, (await world.client.start({ of: run.id, from: 'work', requester: 'gus' })).runId);
    const planned = await (await restart.next()).step(charge('Birch'));
    await world.client.operate(restart.id, { order: 'cancel', reason: 'Nothing is left' });
    await restart.result();

    expect(planned.results).toMatchObject([{ outcome: 'refused', reason: expect.stringContaining('2500') }]);
    expect((await listRows(world, run)).map(({ title }) => title)).toContain('Charge Birch 25.00 EUR');
    expect(await mandate.verifyLedger()).toMatchObject({
      ok: true,
      signatures: { valid: 2, unchecked: {} },
      report: { differingRows: 0, unchecked: [] },
    });

    const due = { before: new Date(Date.now() + 60_000).toISOString(), limit: 1 };
    await until('all deliveries', async () => (await mandate.store.notifications.listDueIds(due)).length === 0);
    expect(await findColumns(mandate, 'Zwicknagel')).not.toEqual([]);
    await pruneContent(mandate);
    for (const name of ['Quistgaard', 'Zwicknagel']) expect(await findColumns(mandate, name)).toEqual([]);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});

describe('a corrected plan', () => {
  const world = new Fees();
  beforeAll(async () => {
    await world.open();
    await world.startWorker();
  });
  afterAll(() => world.close());

  it('is approved in the terminal, which checks cents and old values first', async () => {
    const { run, planId } = await world.plan([charge('Birch'), remind('Birch')]);
    const cli = await openCli();
    const { address, namespace, store, folder } = world.mandate;
    const env = { TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace, MANDATE_DATA: folder };
    const MANDATE_TOKEN = await tokenFor(store, 'ana');
    const approve = (...args: string[]) => cli.run(['approve', planId, ...args], { env: { ...env, MANDATE_TOKEN } });

    expect((await approve('--edit', '1.amount=25.00')).stderr).toContain('25.00 has decimals');
    expect((await approve('--edit', '1.amount=2500')).stderr).toContain('Step 2 still has “30.00”');
    const { stdout } = await approve('--edit', '1.amount=2500', '--keep-old-values');
    await finish(run);
    await cli.remove();

    expect(stdout).toContain('Step 1: Changed Amount from 30.00 EUR to 25.00 EUR.');
    expect((await run.effects())[0]).toBe('Birch [2500]');
  });

  it.each(['before the correction', 'after the correction'])(
    'only runs the new value, with a backup from %s',
    async (moment) => {
      const file = path.join(world.mandate.folder, 'mandate.db');
      const { run, planId } = await world.plan([charge('Unreachable'), charge('Cedar')]);
      const early = backUp(file);
      await run.decide('approve', LOWER_FEE);
      const { draftId } = await run.action('needs_reconciliation');
      const backup = moment === 'before the correction' ? early : backUp(file);
      await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });
      const lastTurn = await run.next();
      const steps = (await listRows(world, run))
        .filter(({ tool }) => tool !== 'plan')
        .map(({ requestId }) => requestId);

      await restoreBackup(world, backup, false, [approvalWorkflowId(planId), ...steps.map(actionWorkflowId)]);
      lastTurn.call(charge('Cedar'));
      await run.result();
      const restart = new Run(world, (await world.client.start({ of: run.id, from: 'work', requester: 'gus' })).runId);
      const planned = await (await restart.next()).step(charge('Cedar'));
      await world.client.operate(restart.id, { order: 'cancel', by: 'gus', reason: 'Nothing is left' });
      await restart.result();

      expect(await run.effects()).toEqual(['Unreachable [3000]', 'Cedar [2500]']);
      expect(planned.results).toMatchObject([{ outcome: 'refused' }]);
      expect((await listRows(world, run)).map(({ title }) => title)).toContain('Charge Cedar 25.00 EUR');
      expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
    },
  );
});
