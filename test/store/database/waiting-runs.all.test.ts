import { expect, it } from 'vitest';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { openRecordedRun } from './continue-run.ts';

// Each of these runs has one stage, whose workflow agent may call `bank/pay`, and whose plans Lea approves:
// - `asking` waits for the answer to "Which supplier, acme or globex?".
// - `rechecked` has read globex's balance, and plans to pay them 700. Lea approved that while no executor was running.
// - `payment-1` was started by name, by Sam. Its plan lists 800 for initech, and waits for Lea.
describeOnSqlite('the runs of version 0.9.0', (fresh) => {
  const openRun = (runId: string) => openRecordedRun(fresh, '11-runs', runId);

  it('give the answer to a waiting question to the agent, and run the plan that follows', async () => {
    const run = await openRun('asking');

    await run.vote('gus', { reason: 'The one in Springfield' });
    const { prompt } = await run.nextTurn();
    await run.add({ kind: 'bank/pay', target: {}, payload: { to: 'acme', amount: 600 } });
    const { answers } = await run.submit();
    await run.vote('lea');

    expect(prompt).toContain('The one in Springfield');
    expect(answers).toEqual([
      { question: 'Which supplier, acme or globex?', by: 'gus', answer: 'The one in Springfield' },
    ]);
    expect(await run.finish()).toMatchObject({ status: 'completed' });
    expect(run.listCalls()).toEqual(['pay acme 600']);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it('repeat the reads of a plan that waits for its recheck, and then run it once', async () => {
    const run = await openRun('rechecked');
    expect((await run.readAgent()).planProgress?.recheck?.status).toBe('reading');

    await run.apply();

    expect(await run.finish()).toMatchObject({ status: 'completed' });
    expect(run.listCalls()).toEqual(['balance globex 0', 'pay globex 700']);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it("complete after a start by name, and free their place among the pipeline's open runs", async () => {
    const run = await openRun('payment-1');
    expect(await run.store.runs.countOpen({ pipeline: 'payment', isDry: false })).toBe(1);

    await run.vote('lea');

    expect(await run.finish()).toMatchObject({ status: 'completed' });
    expect(run.listCalls()).toEqual(['pay initech 800']);
    expect(await run.store.runs.get('payment-1')).toMatchObject({ isNamed: true, request: { requester: 'sam' } });
    expect(await run.store.runs.countOpen({ pipeline: 'payment', isDry: false })).toBe(0);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });
});
