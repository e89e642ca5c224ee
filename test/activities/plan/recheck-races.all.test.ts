import { randomUUID } from 'node:crypto';
import { expect, it, vi } from 'vitest';
import { applyTurnResult } from '../../../src/policy/agent/turn-result.ts';
import { changeRecheck } from '../../../src/policy/plan/recheck.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { approveRechecked, CLEAR, KEEP, openRechecks, reachRecheckTurn, WAITS } from './recheck-run.ts';

it('stops a plan whose reads are no longer stored', async () => {
  const run = await approveRechecked();
  vi.spyOn(run.store.keptReads, 'findSet').mockResolvedValue(undefined);
  await run.nextTurn();

  expect((await run.readAgent()).planProgress?.stop?.cause).toBe('refused');
  expect(run.bank.paid).toEqual([]);
});

it("waits for a server whose outage followed the agent's good answer", async () => {
  const { start, books, bank } = await openRechecks();
  const run = await start();
  await run.read('acme');
  books.pages.set('acme', { outcome: 'failed', reason: 'Too many requests', isToolError: true });
  await withClockAhead(1_000, () => run.read('acme'));
  await run.list(1);
  await run.vote('lea');

  await expect(run.nextTurn()).rejects.toThrow('rate limit');
  expect(bank.paid).toEqual([]);
});

it("doesn't let an attempt that has timed out restart the recheck during the agent's turn", async () => {
  const run = await approveRechecked();
  run.executor.isUp = false;
  await expect(run.nextTurn()).rejects.toThrow(WAITS);
  const { planProgress, ...early } = await run.readAgent();
  const { recheck: _started, ...progress } = planProgress!;
  run.executor.isUp = true;
  run.books.pages.set('acme', 'status: disputed');
  await run.nextTurn();
  run.books.pages.delete('acme');

  await run.advanceFrom({ ...early, planProgress: progress });

  expect((await run.readAgent()).planProgress?.recheck?.status).toBe('changed');
  expect(run.books.calls).toEqual(['acme']);
});

it("doesn't begin a turn about differences that another attempt has found outdated", async () => {
  const run = await approveRechecked();
  run.books.pages.set('acme', 'status: disputed');
  const { agents } = run.store;
  const { listEarlierActions } = agents;
  vi.spyOn(agents, 'listEarlierActions').mockImplementationOnce(async (ids) => {
    await agents.update(run.agentId, (changing) => changeRecheck(changing, { status: 'outdated' }));
    return listEarlierActions(ids);
  });

  await expect(run.openTurn('EXECUTE')).rejects.toThrow('moved on');
  expect(await run.nextTurn()).toMatchObject({ rechecksPlan: true });
});

it("doesn't send a read that the rules have begun to deny while its server was starting", async () => {
  const run = await approveRechecked();
  const denying = PAYABLES_RULES.replace('deny:', 'deny:\n  - { tool: books/show, because: the books are closed }');
  run.books.session.findObstacle = async () => {
    run.writeRules(denying);
    return undefined;
  };

  expect((await run.nextTurn())?.prompt).toContain('the books are closed');
  expect(run.books.calls).toEqual([]);
});

it('runs nothing if a redirect arrives during the reads', async () => {
  const run = await approveRechecked();
  const { repeat } = run.executor;
  run.executor.repeat = async (order) => {
    const body = { stage: 'pay', plan: randomUUID(), by: ['olga'], reason: 'News', adjustments: 'Pay nobody.' };
    const entry = { entryId: body.plan, run: run.runId, agent: 'clerk', time: new Date().toISOString(), body };
    await run.store.ledger.append([{ ...entry, type: 'plan.clarified' }]);
    return repeat(order);
  };
  await expect(run.nextTurn()).rejects.toThrow('new instructions');
  await run.nextTurn();

  expect((await run.readAgent()).planProgress?.stop?.cause).toBe('redirected');
  expect(run.bank.paid).toEqual([]);
});

it("doesn't record a plan as kept if a sub-agent clears it while the turn is being closed", async () => {
  const run = await reachRecheckTurn();
  await run.send(KEEP);
  await run.send(CLEAR);
  const { number } = (await run.readAgent()).workflowTurn!;
  const agent = await run.store.agents.update(run.agentId, (changing) =>
    applyTurnResult(changing, number, { isKept: true }),
  );

  expect(agent.error).toContain('withdrawn');
  expect(await run.listEvents('plan_rechecked')).toMatchObject([{ outcome: 'changed' }]);
});

it("doesn't repeat the reads after a restore if the first step has started", async () => {
  const run = await approveRechecked();
  run.executor.isUp = false;
  await expect(run.nextTurn()).rejects.toThrow(WAITS);
  const backup = await run.readAgent();
  run.executor.isUp = true;
  await run.proceed((await run.openStep())!);
  await run.store.agents.update(run.agentId, (changing) => void (changing.agent = backup));
  run.books.pages.set('acme', 'status: paid');

  expect(await run.nextTurn()).not.toHaveProperty('rechecksPlan');
  expect(run.bank.paid).toEqual([1, 2]);
});
