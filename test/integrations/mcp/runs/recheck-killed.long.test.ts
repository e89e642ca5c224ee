import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import type { WorkerRole } from '../../../../src/worker/required-settings.ts';
import { describeOnSharedDatabases } from '../../../support/databases.ts';
import { startChildWorker } from '../../../support/start-child-worker.ts';
import { until } from '../../../support/until.ts';
import { someone } from './crm-world.ts';
import { clearPlan, keepPlan, RecheckWorld } from './recheck-world.ts';

describeOnSharedDatabases('a recheck', (use) => {
  let world: RecheckWorld;
  let env: Record<string, string> | undefined;
  afterEach(() => world.close());

  async function startVictim(role: WorkerRole, survivor: WorkerRole) {
    world = new RecheckWorld();
    await world.openBank({ roles: [survivor], env: (env ??= await use()) });
    const victim = await startChildWorker(world.mandate, { roles: [role], env: { MANDATE_CONFIG: world.configFile } });
    onTestFinished(() => victim.kill());
    return victim;
  }

  it('continues if the worker is killed during its turn, and a clearing holds', async () => {
    const victim = await startVictim('worker', 'executor');
    const [kept, cleared] = await Promise.all([world.plan(), world.plan()]);
    const keeping = await (await world.approveChanged(kept)).step(keepPlan());
    const clearing = await (await world.approveChanged(cleared)).step(clearPlan());

    await victim.kill();
    cleared.setBalance('open');
    keeping.finish();
    await world.mandate.work(['worker']);
    (await clearing.step(keepPlan())).finish();

    (await kept.run.nextInTurn(3)).finish();
    expect(await kept.run.result()).toMatchObject({ status: 'completed' });
    expect(await cleared.run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('withdrawn') });
    expect(kept.listCalls()).toEqual(['balance', 'balance', 'pay']);
    expect(cleared.listCalls()).toEqual(['balance', 'balance']);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  }, 300_000);

  it('starts its reads again if the executor is killed during them', async () => {
    const victim = await startVictim('executor', 'worker');
    const name = someone();
    const gate = path.join(world.folder, name);
    writeFileSync(gate, '');
    const job = await world.plan({ input: { until: name } });
    rmSync(gate);
    await job.run.decide('approve');
    await until('the repeated read', () => job.listCalls().length === 2);

    await victim.kill();
    job.setBalance('frozen');
    writeFileSync(gate, '');
    await world.mandate.work(['executor']);

    const prompt = await job.run.nextInTurn(2);
    expect(prompt.turn).toMatchObject({ rechecksPlan: true, prompt: expect.stringContaining('frozen') });
    expect(job.listCalls()).toEqual(['balance', 'balance', 'balance']);
    (await prompt.step(keepPlan())).finish();
    (await job.run.nextInTurn(3)).finish();
    expect(await job.run.result()).toMatchObject({ status: 'completed' });
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  }, 300_000);
});
