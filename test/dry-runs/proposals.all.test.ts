import { randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import { admitProposal } from '../../src/activities/agent/turn/proposals.ts';
import { invoice, openPaymentRuns } from '../activities/plan/payment-run.ts';

it("admits none of a dry run's proposals, even if it has somehow reached EXECUTE", async () => {
  const { start, deps, desk } = await openPaymentRuns();
  const { agentId } = await start({ input: { dryRun: true } });
  const { spec } = await desk.store.agents.update(agentId, (changing) => changing.enterPhase('EXECUTE'));
  const [id, action] = [randomUUID(), invoice(1)];

  await admitProposal(agentId, spec, { type: 'proposal', id, action }, id, deps, { seen: [JSON.stringify(action)] });

  expect(await desk.store.agents.listAcceptedProposals(agentId)).toEqual([]);
});
