import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { castVote } from '../../support/cast-vote.ts';
import { tool } from '../workflow-agent/model.ts';
import type { Run } from '../workflow-agent/world.ts';
import { Offboarding, REPLAN, revoke } from './offboarding.ts';

const world = new Offboarding();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const write = (length: number, end = 'do not refund') => `${'x'.repeat(length - end.length)}${end}`;
const decidedBy = (ids: readonly string[]) => ({ approvers: ids.map((id) => ({ id })), rule: { quorum: ids.length } });
const approve = (requestId: string, by: string, reason: string) =>
  castVote(world.client, requestId, { by, verdict: 'approve', reason });

async function ask(run: Run): Promise<string> {
  (await run.next()).reply({ unawaited: [tool('ask', 'Which Jonas?')], end: 'return', result: 'All done.' });
  return run.request();
}

describe.concurrent("a person's words", () => {
  it.each([2_384, 10_000])("reach the agent and the plan's approvers as an answer of %i characters", async (length) => {
    const run = await world.start(REPLAN);
    const questionId = await ask(run);
    await approve(questionId, 'ana', write(length));
    const turn = await run.next();
    (await turn.step(revoke('Slack'))).finish();
    const plan = await world.client.request(await run.request(questionId));

    expect(turn.turn.prompt).toContain(write(length));
    expect(readExactPlan(plan.action)?.answers).toMatchObject([{ answer: write(length) }]);
  });

  it('reach the agent if seven people answer', async () => {
    const people = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
    const run = await world.start({ ...REPLAN, agent: { budget: { overseer: decidedBy(people) } } });
    const questionId = await ask(run);
    for (const by of people) await approve(questionId, by, `Ask ${by} first`);
    const { prompt } = (await run.next()).turn;

    for (const by of people) expect(prompt).toContain(`Ask ${by} first`);
  });

  it('reach the agent as comments on a plan, or are refused if the others leave no room', async () => {
    const plan = { ...REPLAN.stage.plan, approval: decidedBy(['ana', 'ben', 'eva', 'lea']) };
    const { run, planId } = await world.plan([revoke('Slack')], { stage: { plan } });
    for (const by of ['ana', 'ben', 'eva']) await approve(planId, by, write(10_000, `says ${by}`));

    const refused = await world.client.decide(planId, { by: 'lea', verdict: 'approve', reason: write(501) });
    await approve(planId, 'lea', write(500));
    const { prompt } = (await run.nextInTurn(2)).turn;

    expect(refused).toMatchObject({ outcome: 'Invalid', message: expect.stringContaining('room for 500') });
    for (const by of ['ana', 'ben', 'eva']) expect(prompt).toContain(write(10_000, `says ${by}`));
    expect(prompt).toContain(`"${write(500)}"`);
  });

  it('reach the agent as a request for changes', async () => {
    const { run } = await world.plan([revoke('Slack')], REPLAN);
    await run.decide('reject', { reason: `Request changes: ${write(9_000)}` });

    expect((await run.nextInTurn(2)).turn.prompt).toContain(write(9_000));
  });
});
