import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { invoice, openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { describeOnEachDatabase, type Fresh } from '../../support/databases.ts';

const RULES = '{ version: 2, approvers: [lea], ask: [{ tool: pay_invoice }] }';
const pay = (number: number) => invoice(number * 100, { invoice: `R-${number}` });

// 0.9.0 wrote this record after the events 1, 2, 6 and 4. Each listed the invoice with its number, but 2 cleared the list.
async function upgrade(fresh: Fresh, more: object = {}) {
  const agent = JSON.parse(await readFile(new URL('format-11-open-turn.json', import.meta.url), 'utf8'));
  const { runId: run } = agent.spec;
  const { location } = await fresh({ isEmpty: true });
  const older = await openDatabase(location);
  await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0071')));
  const state = JSON.stringify({ ...agent, workflowTurn: { ...agent.workflowTurn, ...more } });
  const row = { id: agentWorkflowId(run, 'pay'), run, agent: 'clerk', stage: 'pay', phase: 'PLAN', status: 'RUNNING' };
  const columns = { ...row, state, version: 9, changeId: '', startedAt: '2026-01-01T00:00:00.000Z', isHalted: 0 };
  await older.write((tx) => tx.insertInto('agents').values(columns).execute());
  await migrate(older, MIGRATIONS);
  await older.close();

  const runs = await openPaymentRuns({ rules: RULES, kind: { context: undefined }, location });
  return { ...runs, ...(await runs.resume(run)) };
}

describeOnEachDatabase('the list of a turn that is open during the upgrade', (fresh) => {
  it('keeps its order, keys and clearing, and runs', async () => {
    const run = await upgrade(fresh);

    expect(JSON.stringify(await run.readAgent())).not.toContain('R-');
    expect(await run.send({ type: 'clear_plan' }, 2)).toMatchObject({ removed: ['Pay invoice R-1'] });
    expect(await run.add(pay(1), {}, 1)).toMatchObject({ reason: expect.stringContaining('was cleared') });
    expect(await run.add(pay(4), {}, 4)).toMatchObject({ message: expect.stringMatching(/^Planned/) });
    expect(await run.add(pay(6), {}, 7)).toMatchObject({ message: expect.stringMatching(/^Already planned/) });
    expect(await run.add(invoice(1, { invoice: 'R-4' }), {}, 8)).toMatchObject({ outcome: 'refused' });
    await run.add(pay(5), {}, 5);
    await run.submit();
    await run.vote('lea');
    await run.apply();
    expect(run.bank.paid).toEqual([400, 500, 600]);
  });

  it("takes no later step if the stage's old limit has refused one", async () => {
    const run = await upgrade(fresh, { overflow: { sender: 'turn', proposalId: '7', lastEventId: 7, limit: 'stage' } });

    expect(await run.add(pay(8), {}, 8)).toMatchObject({ reason: expect.stringContaining('at most') });
    expect((await run.submit()).steps).toHaveLength(2);
  });
});
