import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import { postStatus, scale } from './model.ts';
import { ANA, World } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

describe.concurrent('a workflow agent', () => {
  it('plans, acts and answers without a worker in the agents role', async () => {
    const run = await world.start({ approval: ANA, stage: { plan: { agent: true, approval: ANA } } });
    const planning = await run.next();
    expect(planning).toMatchObject({ tools: [], turn: { phase: 'PLAN' } });
    planning.finish('Add servers, then tell customers.');
    await run.decide('approve');

    const first = await run.next();
    expect(first.tools).toEqual(['scale', 'post_status']);
    expect(TurnPacket.parse(first.turn)).toMatchObject({
      phase: 'EXECUTE',
      plan: { text: 'Add servers, then tell customers.' },
      prompt: expect.stringMatching(/^Checkout is slow\..*Add servers, then tell customers\./s),
      actions: [
        { description: 'Adds servers to a service.', schema: { properties: { payload: { required: ['why'] } } } },
        {},
      ],
    });
    first.call(scale());
    await run.decide('approve');
    const second = await run.next();
    expect(second.results).toEqual([{ outcome: 'completed', receipt: { done: 'scale' } }]);
    second.call(postStatus());
    await run.decide('approve');
    (await run.next()).finish('Checkout is fast again.');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Checkout is fast again.' });
    expect(await run.effects()).toEqual(['scale', 'post_status']);
    expect((await run.entries('phase.entered')).map(({ phase }) => phase)).toEqual(
      'BOOTSTRAP PREFLIGHT PLAN EXECUTE VERIFY PACKAGE REPORT EXIT'.split(' '),
    );
    expect(await world.mandate.store.outputs.list({ run: run.id })).toContainEqual(
      expect.objectContaining({ name: 'result', content: { content: 'Checkout is fast again.' } }),
    );
  });
});
