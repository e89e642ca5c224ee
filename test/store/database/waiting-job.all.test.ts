import { expect, it } from 'vitest';
import { recordModelReply } from '../../../src/activities/agent/workflow/transcript.ts';
import { readAppliedPlans } from '../../../src/activities/run/read-plans.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { openRecordedRun } from './continue-run.ts';

const pay = (to: string, amount: number) => ({ kind: 'bank/pay', target: {}, payload: { to, amount } });

// `mandate start` wrote this database, and Sam started both of its runs of the job `pay`. In `pay-open-turn`, the
// built-in agent has read a balance and listed 400 for hooli, and waits for the model's third reply.
describeOnSqlite("the built-in agent's open turn of version 0.10.0", (fresh) => {
  const openTurn = () => openRecordedRun(fresh, '12-job', 'pay-open-turn');

  it('opens with its cost, and with an intact ledger that has a signed vote', async () => {
    const run = await openTurn();

    expect((await run.readAgent()).usage).toMatchObject({ tokens: 2_100, usd: 0.0075 });
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true, signatures: { valid: 1 } });
  });

  it('keeps its transcript, and adds the next reply to it', async () => {
    const run = await openTurn();
    const call = { agent: await run.readAgent(), turnNumber: 1, eventKey: 'third', attempt: 1 };
    const reply = { messages: [], text: '', calls: [{ id: 'next', name: 'bank__pay', input: { to: 'acme' } }] };

    await recordModelReply(call, { model: 'scripted', reply }, 5, run.store);

    expect(await run.store.transcripts.listEntries({ run: run.runId, limit: 100 })).toMatchObject([
      { type: 'prompt', role: 'system' },
      { type: 'prompt', role: 'user', text: expect.stringContaining('Pay the invoices of February.') },
      { type: 'reply', calls: [{ number: 1, name: 'bank__balance' }] },
      { type: 'result', call: 1, text: 'balance us 0 done' },
      { type: 'reply', calls: [{ number: 2, input: { to: 'hooli', amount: 400 } }] },
      { type: 'result', call: 2, outcome: 'planned' },
      { type: 'reply', calls: [{ number: 3, input: { to: 'acme' } }] },
    ]);
  });

  it('keeps its step and its read, and runs each step of the finished plan once', async () => {
    const run = await openTurn();

    await run.add(pay('hooli', 400), { item: 'hooli' }, 101);
    await run.add(pay('acme', 500), { item: 'acme' }, 102);
    await run.submit();
    await run.vote('lea');
    await run.apply();

    expect(await run.finish()).toMatchObject({ status: 'completed' });
    expect(run.listCalls()).toEqual(['balance us 0', 'pay hooli 400', 'pay acme 500']);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });
});

// The plan of `pay-corrected` has one item for each supplier, and Lea has corrected steps 3 and 5:
// 1. 600 for acme has failed, and
// 2. 60 for acme was left out with it.
// 3. 650 instead of 700 for globex is paid.
// 4. 20,000 for initech waits for both Fay and Lea.
// 5. 850 instead of 900 for umbrella hasn't started.
describeOnSqlite('a corrected plan with items of version 0.10.0 that is halfway through', (fresh) => {
  async function finishPlan() {
    const run = await openRecordedRun(fresh, '12-job', 'pay-corrected');
    await run.approveStep('fay');
    await run.approveStep('lea');
    await run.apply();
    await run.apply();
    return run;
  }

  it('runs each remaining step once, with its correction', async () => {
    const run = await finishPlan();

    expect(run.listCalls()).toEqual(['pay initech 20000', 'pay umbrella 850']);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it('reports the steps from before and after the upgrade, and fails because an item is missing', async () => {
    const run = await finishPlan();

    const report = await run.finish();

    const [plan] = (await readAppliedPlans(run.runId, run.store, Infinity))!;
    expect(plan?.steps).toMatchObject([
      { item: 'acme', status: 'failed' },
      { item: 'acme', status: 'not_started', cause: 'item_failed' },
      { item: 'globex', status: 'done', isCorrected: true },
      { item: 'initech', status: 'done' },
      { item: 'umbrella', status: 'done', isCorrected: true },
    ]);
    expect(report).toMatchObject({ status: 'failed', stages: [{ error: expect.stringContaining('acme') }] });
  });

  it("returns the receipt of a corrected payment when the agent's version is proposed again", async () => {
    const run = await finishPlan();
    await run.nextTurn();

    const answer = await run.add(pay('globex', 700), { item: 'globex' });

    expect(answer).toMatchObject({ outcome: 'completed', receipt: { text: 'pay globex 650 done' } });
  });
});
