import { afterAll, beforeAll, expect, it } from 'vitest';
import { castVote } from '../../support/cast-vote.ts';
import { ANA } from '../workflow-agent/world.ts';
import { deleteMailbox, Offboarding } from './offboarding.ts';

const world = new Offboarding();

beforeAll(async () => {
  await world.open({ config: { rules: undefined } });
  await world.startWorker();
});
afterAll(() => world.close());

const planToDelete = (...employees: string[]) =>
  world.plan(employees.map(deleteMailbox), { stage: { actions: [{ kind: 'delete_mailbox', approval: ANA }] } });

async function approveAndFinish({ run }: Awaited<ReturnType<typeof planToDelete>>) {
  await run.decide('approve');
  (await run.next()).finish();
  return run.result();
}

it.each([
  { verdict: 'reject', employees: ['Ada', 'Bo'], effects: 0 },
  { verdict: 'approve', employees: ['Cy', 'Di'], effects: 2 },
] as const)(
  'a second run with the same steps takes one more decision: $verdict',
  async ({ verdict, employees, effects }) => {
    const [first, second] = [await planToDelete(...employees), await planToDelete(...employees)];
    await approveAndFinish(first);

    await second.run.decide('approve');
    const requestId = await second.run.request(second.planId);
    const { pipeline } = await world.client.show(first.run.id);
    const concern = (await second.run.state(requestId))?.question?.subject.context['concern'];
    expect(concern).toContain(`already ran in the run of “${pipeline}”`);
    expect(await second.run.effects()).toEqual([]);
    await castVote(world.client, requestId, { by: 'ana', verdict, reason: 'checked' });
    (await second.run.next()).finish();
    await second.run.result();

    expect(await second.run.effects()).toHaveLength(effects);
    expect(await second.run.entries('approval.requested')).toHaveLength(2);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  },
);

it('a later run with the same steps, and one beside it with others, take one decision each', async () => {
  await approveAndFinish(await planToDelete('Eve'));
  const plans = [await planToDelete('Eve'), await planToDelete('Flo')];

  for (const planned of plans) {
    expect(await approveAndFinish(planned)).toMatchObject({ status: 'completed' });
    expect(planned.list.steps.flatMap(({ warnings }) => warnings.map(({ code }) => code))).not.toContain(
      'possible_duplicate',
    );
    expect(await planned.run.entries('approval.requested')).toHaveLength(1);
  }
});
