import { describe, expect, it } from 'vitest';
import { parseSkipOptions } from '../../../src/cli/approval/skip.ts';
import { REQUEST_CHANGES } from '../../../src/contract/agent/rounds.ts';
import { by, invoice } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

/** Lists two payments for Acme, around one for Globex. */
async function listItems() {
  const plan = { agent: true, exact: true, replan: true, item: 'vendor', approval: by('lea') };
  const run = await startReplanning({ stage: { plan } });
  const list = async () => {
    for (const [index, item] of ['Acme', 'Globex', 'acme'].entries())
      await run.add(invoice(index + 1, { invoice: `R-${index}` }), { item });
    return run.submit();
  };
  await list();
  return { ...run, list };
}

describe('an unticked step of an item', () => {
  it("takes the item's later steps with it, with --skip", async () => {
    const run = await listItems();
    const edits = parseSkipOptions(['1'], (await run.readPlan()).action);
    await run.vote('lea', { edits });
    await run.apply();

    expect(edits).toEqual({ skip: [1, 3] });
    expect(run.bank.paid).toEqual([2]);
  });

  it('is refused in a decision that leaves them ticked', async () => {
    const run = await listItems();

    expect(await run.vote('lea', { edits: { skip: [1] } })).toMatchObject({ status: 'pending', votes: [] });
    expect(await run.vote('lea', { edits: { skip: [3] } })).toMatchObject({ status: 'approved' });
  });

  it('stays unticked with them in a revision', async () => {
    const run = await listItems();
    await run.vote('lea', { verdict: 'reject', reason: `${REQUEST_CHANGES} Acme has paid.`, edits: { skip: [1, 3] } });
    await run.nextTurn();

    expect((await run.list()).skip).toEqual([1, 3]);
  });
});
