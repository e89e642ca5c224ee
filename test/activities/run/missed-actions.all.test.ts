import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { castVote } from '../../support/cast-vote.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { ANA, World } from '../../workflows/workflow-agent/world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const scale = (service: string, add: unknown = 2) =>
  tool('scale', { target: { service }, payload: { add, why: 'slow' } });
const post = (text: string) => tool('post_status', { target: { service: 'shop' }, payload: { text } });

describe.concurrent("an action that didn't run keeps its warning", () => {
  it('if it was malformed, and an action with another target ran', async () => {
    const run = await world.start();
    const told = await (await run.next()).step(tool('scale', { target: { service: 'shop' }, payload: '{"add":9}' }));
    (await told.step(scale('blog'))).finish();

    expect((await run.result()).warnings).toMatchObject([{ code: 'action_not_run' }]);
  });

  it('if two targets were withheld, and only one was corrected', async () => {
    const run = await world.start();
    const told = await (await run.next()).step(scale('web-417'), scale('web-418'));
    (await told.step(scale('shop'))).finish();

    expect((await run.result()).warnings).not.toEqual([]);
  });

  it('if it was rejected, and a different action that was proposed earlier is approved afterwards', async () => {
    const run = await world.start({ approval: ANA });
    (await run.next()).reply({ unawaited: [post('We are on it')] });
    const first = await run.request();
    (await run.next()).call(post('Change your password'));
    await castVote(world.client, await run.request(first), { by: 'ana', verdict: 'reject', reason: 'No.' });
    const told = await run.next();
    await run.decide('approve');
    await run.action('completed');
    told.finish();

    expect((await run.result()).warnings).toMatchObject([{ code: 'action_not_run' }]);
  });

  it('as a rejection, if only one of its approvers asked for changes', async () => {
    const run = await world.start({ approval: { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: { veto: false } } });
    (await run.next()).call(scale('shop'));
    await run.decide('reject', { reason: 'Request changes: Add one.' });
    await run.decide('reject', { by: 'ben', reason: 'Never.' });
    (await run.next()).finish();

    expect((await run.result()).warnings?.[0]?.text).toContain('was rejected');
  });
});
