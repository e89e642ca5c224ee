import { describe, expect, it } from 'vitest';
import { invoice } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

const CLEAR = { type: 'clear_plan' };
const [FIRST, SECOND, THIRD] = [invoice(1), invoice(2), invoice(3)];

type Run = Awaited<ReturnType<typeof startReplanning>>;
const submitAmounts = async (run: Run) => (await run.submit()).steps.map(({ action }) => action.payload['amount']);

describe('clearing a list', () => {
  it('names the removed steps, keeps the refusals, and counts once', async () => {
    const run = await startReplanning();
    await run.add(FIRST, {}, 1);
    await run.add(invoice(9, { amount: 'much' }), {}, 2);
    const answer = await run.send(CLEAR, 3);
    await run.add(SECOND, {}, 4);

    expect(answer).toMatchObject({ outcome: 'recorded', removed: [expect.stringContaining('Pay')] });
    expect(await run.send(CLEAR, 3)).toEqual(answer);
    expect(await submitAmounts(run)).toEqual([2]);
    const types = (await run.desk.store.ledger.listEntries({ run: run.runId })).map(({ type }) => type);
    expect(types.filter((type) => type === 'proposal.refused' || type === 'agent.event')).toHaveLength(2);
  });

  it("follows the workflow's order, however the events of one reply arrive", async () => {
    const run = await startReplanning();
    await run.add(FIRST, {}, 1);
    await run.add(SECOND, {}, 2);
    await run.add(FIRST, {}, 7);
    await run.add(THIRD, {}, 6);
    await run.send(CLEAR, 5);

    expect(await run.add(invoice(4), {}, 3)).toMatchObject({ outcome: 'refused' });
    expect(await run.add(SECOND, {}, 2)).toMatchObject({ outcome: 'refused' });
    expect(await submitAmounts(run)).toEqual([3, 1]);
  });

  it('is refused without replan', async () => {
    const run = await startReplanning({ replan: false });
    await run.add(FIRST);

    expect(await run.send(CLEAR)).toMatchObject({ outcome: 'refused' });
    expect(await submitAmounts(run)).toEqual([1]);
  });
});

describe('an empty first list', () => {
  it("needs no request, and the agent's reply is its answer", async () => {
    const run = await startReplanning();
    const agent = await run.endTurn('Nothing is due.');

    expect(agent).toMatchObject({ phase: 'EXECUTE', hasWorked: true, summary: 'Nothing is due.' });
    expect(agent.asking).toBeUndefined();
  });

  it.each<[string, (run: Run) => Promise<unknown>]>([
    ['it was cleared', (run) => run.add(FIRST).then(() => run.send(CLEAR))],
    ['a request for changes', (run) => run.carryOut([FIRST], { verdict: 'reject', reason: 'Request changes: no' })],
    [
      'a redirect',
      (run) =>
        run
          .redirect('Only pay Acme.')
          .then(() => run.endTurn())
          .then(run.nextTurn),
    ],
  ])('needs approval after %s', async (_, prepare) => {
    const run = await startReplanning();
    await prepare(run);

    expect((await run.endTurn()).asking).toMatchObject({ about: 'plan' });
  });

  it('needs approval without replan', async () => {
    const run = await startReplanning({ replan: false });

    expect((await run.endTurn()).asking).toMatchObject({ about: 'plan' });
  });
});

it("a redirect just before a plan's request opens keeps it from opening", async () => {
  const run = await startReplanning({ replan: false });
  await run.add(FIRST);
  await run.endTurn();
  await run.redirect('Only pay Acme.');

  await expect(run.submit()).rejects.toThrow('new instructions');
  expect(await run.nextTurn()).toMatchObject({ phase: 'PLAN', objective: expect.stringContaining('Only pay Acme') });
  expect((await run.readAgent()).plansMade).toBe(0);
});
