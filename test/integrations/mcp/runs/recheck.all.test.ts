import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { inspect } from 'node:util';
import { Runtime } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { AgentRecord } from '../../../../src/policy/agent/record.ts';
import { describeOnSharedDatabases } from '../../../support/databases.ts';
import { findColumns, pruneContent } from '../../../support/erasure.ts';
import { resetPoints } from '../../../support/resets.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { act, show, someone } from './crm-world.ts';
import { readCrmCalls } from './crm.ts';
import { clearPlan, keepPlan, RecheckWorld, TOOLS, type Job } from './recheck-world.ts';

const RESTORED = 'a backup was restored';

describeOnSharedDatabases('a rechecked run', (use) => {
  const world = new RecheckWorld();
  beforeAll(async () => world.openBank({ env: await use() }));
  afterAll(() => world.close());

  const restore = ({ run }: Job, backup: AgentRecord) =>
    world.mandate.store.agents.update(run.agentId, (changing) => void (changing.agent = backup));

  /** Approves the plan while its agent is paused, and returns the record from before its reads. */
  async function holdBeforeReads({ run, setBalance }: Job, agent: string) {
    const { pauses } = world.mandate.store;
    const order = { by: 'olga', reason: 'a drill', time: new Date().toISOString() };
    await pauses.pause({ scope: 'agent', agent }, order);
    setBalance('frozen');
    await run.decide('approve');
    await until('the hold', async () => (await world.readAgent(run)).workflowTurn?.stall === 'recheck_paused');
    return { backup: await world.readAgent(run), resume: () => pauses.resume({ scope: 'agent', agent }, order) };
  }

  describe.concurrent('with real servers', () => {
    it('runs without a turn if its result is equal', async () => {
      const job = await world.plan();
      await job.run.decide('approve');

      (await job.run.next()).finish();
      expect(await job.run.result()).toMatchObject({ status: 'completed' });
      expect(job.listCalls()).toEqual(['balance', 'balance', 'pay']);
    });

    it("is withdrawn by a clearing that the workflow doesn't wait for", async () => {
      const job = await world.plan();
      const prompt = await (await world.approveChanged(job)).step(keepPlan());
      prompt.reply({ unawaited: [clearPlan()], end: 'return', result: 'It is frozen.' });

      expect(await job.run.result()).toMatchObject({
        status: 'failed',
        error: expect.stringContaining('was withdrawn'),
      });
      expect(job.listCalls()).not.toContain('pay');
    });

    it('runs nothing if it is cancelled after keep_plan, and keeps no read that ends after that', async () => {
      const job = await world.plan();
      const [gate, marker] = [someone(), someone()];
      const prompt = await (await world.approveChanged(job)).step(keepPlan());
      job.setBalance(marker);
      const { keptReads } = world.mandate.store;
      const adding = vi.spyOn(keptReads, 'addToTurn');
      prompt.call(tool('read', 'bank/balance', { to: job.to, fault: 'file', path: job.to, until: gate }));
      await until('the read', () => job.listCalls().length === 3);

      await world.client.operate(job.run.id, { order: 'cancel', by: 'olga' });
      expect(await job.run.result()).toMatchObject({ status: 'cancelled' });
      writeFileSync(path.join(world.folder, gate), '');

      const find = () => adding.mock.calls.findIndex(([, , { text }]) => text === marker);
      await until('its answer', () => find() >= 0);
      await adding.mock.results[find()]?.value;
      await until('its deletion', async () => (await findColumns(world.mandate, marker)).length === 0, 10);
      expect(job.listCalls()).not.toContain('pay');
    });

    it('repeats the reads of a session in order, in a new session', async () => {
      const [by, to] = [someone(), someone()];
      const run = await world.startRun();
      let prompt = await run.next();
      for (const input of [{ name: 'anna' }, {}, { name: 'ben' }, {}])
        prompt = await prompt.step(show('crm', { by, ...input }));
      (await prompt.step(act('bank/pay', { to }))).finish();
      await run.decide('approve');

      expect((await run.nextInTurn(2)).turn.rechecksPlan).toBeUndefined();
      const calls = readCrmCalls(world.folder).filter((call) => call.by === by);
      expect(calls.slice(4).map(({ customer }) => customer)).toEqual(['anna', 'anna', 'ben', 'ben']);
      expect(calls.map(({ session }) => session === calls[7]?.session)).toEqual([
        false,
        false,
        false,
        false,
        true,
        true,
        true,
        true,
      ]);
    });

    it("doesn't call a tool that has changed since it was pinned, and tells the agent", async () => {
      const job = await world.plan({ read: 'vault/changed' });
      const tools = TOOLS.map((each) =>
        each.name === 'changed' ? { ...each, inputSchema: { type: 'object' } } : each,
      );
      writeFileSync(path.join(world.folder, 'next.json'), JSON.stringify(tools));
      renameSync(path.join(world.folder, 'next.json'), path.join(world.folder, 'tools.json'));

      const { turn } = await world.approveChanged(job, 'open');

      expect(turn).toMatchObject({ rechecksPlan: true, prompt: expect.stringContaining('mcp pin') });
      expect(job.listCalls()).toEqual(['changed']);
    });

    it('notices a change with keepResults: false, but stores neither result', async () => {
      const [before, after] = [someone(), someone()];
      const job = await world.plan({ read: 'vault/balance', balance: before });
      const prompt = await world.approveChanged(job, after);
      const next = await prompt.step(tool('read', 'vault/balance', { to: job.to, fault: 'file', path: job.to }));

      expect(prompt.turn.rechecksPlan).toBe(true);
      expect(next.results).toEqual([{ outcome: 'read', text: after }]);
      for (const marker of [before, after]) expect(await findColumns(world.mandate, marker)).toEqual([]);
    });

    it("doesn't store the words of an outage outside the plan's reads", async () => {
      const marker = someone();
      const { run } = await world.plan({ read: 'vault/balance', balance: `Error: 401 Unauthorized for ${marker}` });

      expect((await world.readAgent(run)).outages).toMatchObject([{ server: 'vault' }]);
      expect(await findColumns(world.mandate, marker)).toEqual([]);
    });

    it('shows what it waits for while its server refuses to serve', async () => {
      const { run, setBalance } = await world.plan();
      setBalance('Error: 401 Unauthorized');
      await run.decide('approve');

      const readWaits = async () => (await world.mandate.store.runs.getState(run.id))?.waits;
      const wait = await until('the wait', async () => (await readWaits())?.find(({ cause }) => cause === 'recheck'));
      expect(wait).toEqual({ cause: 'recheck', stage: 'work' });
      setBalance('open');
      (await run.nextInTurn(2)).finish();
      expect(await run.result()).toMatchObject({ status: 'completed' });
    });
  });

  describe.concurrent('after a restore or a reset', () => {
    it('fails if the restore has lost a clearing that came after keep_plan', async () => {
      const job = await world.plan();
      const kept = await (await world.approveChanged(job)).step(keepPlan());
      const backup = await world.readAgent(job.run);
      const cleared = await kept.step(clearPlan());
      await restore(job, backup);
      cleared.finish();

      expect(await job.run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining(RESTORED) });
      expect(job.listCalls()).not.toContain('pay');
    });

    it.each(['continues', 'is reset'])('fails if the restore has lost the turn, and agentRun %s', async (how) => {
      const agent = someone();
      const job = await world.plan({ agent });
      const { backup, resume } = await holdBeforeReads(job, agent);
      const agentRun = world.mandate.client.workflow.getHandle(job.run.agentId);
      const tasks = (await resetPoints(agentRun)).length;
      await resume();
      const cleared = await (await job.run.nextInTurn(2)).step(clearPlan());
      job.setBalance('open');

      await restore(job, backup);
      if (how === 'continues') cleared.finish();
      else await job.run.reset(agentRun, tasks - 1);

      const { error } = await until('the end', () =>
        world.readAgent(job.run).then((each) => (each.error ? each : undefined)),
      );
      expect(error).toContain(RESTORED);
      expect(job.listCalls()).not.toContain('pay');
    });

    it('stays withdrawn if agentRun is reset to its start', async () => {
      const job = await world.plan();
      const cleared = await (await world.approveChanged(job)).step(clearPlan());
      job.setBalance('open');

      await job.run.reset({ workflowId: job.run.agentId });
      cleared.finish();

      const { planProgress } = await until('the end', () =>
        world.readAgent(job.run).then((each) => (each.error ? each : undefined)),
      );
      expect(planProgress?.stop?.cause).toBe('withdrawn');
      expect(job.listCalls()).toEqual(['balance', 'balance']);
    });
  });

  it('keeps results out of everything but its reads, which retention erases', async () => {
    const { logger } = Runtime.instance();
    const logs = (['trace', 'debug', 'info', 'warn', 'error', 'log'] as const).map((level) => vi.spyOn(logger, level));
    onTestFinished(() => logs.forEach((spy) => spy.mockRestore()));
    const marker = someone();
    const job = await world.plan({ balance: `${marker} open` });
    (await world.approveChanged(job, `${marker} frozen`)).finish();
    await until('the next plan', async () => (await world.readAgent(job.run)).nextList);
    const prompt = await (await world.approveChanged(job, `${marker} open again`, 3)).step(keepPlan());
    prompt.finish();
    (await job.run.nextInTurn(4)).finish();
    expect(await job.run.result()).toMatchObject({ status: 'completed' });

    expect(job.listCalls()).toEqual(['balance', 'balance', 'balance', 'pay']);
    expect(await findColumns(world.mandate, marker)).toEqual(['read_sets.content']);
    const logged = inspect(
      logs.map(({ mock }) => mock.calls),
      { depth: 8, maxArrayLength: null, maxStringLength: null },
    );
    expect(logged.includes('repeatReads')).toBe(true);
    expect(logged.includes(marker)).toBe(false);

    // A worker may die before it deletes a turn's reads.
    const read = { tool: 'bank/balance', outcome: 'read', text: marker, digest: '', timeMs: 0 } as const;
    await world.mandate.store.keptReads.addToTurn({ run: job.run.id, agentId: job.run.agentId, turn: 4 }, 'left', read);
    await pruneContent(world.mandate);
    expect(await findColumns(world.mandate, marker)).toEqual([]);
  });

  it('leaves an intact ledger after all of these', async () => {
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});
