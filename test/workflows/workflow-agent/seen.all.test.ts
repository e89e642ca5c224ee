import { afterAll, beforeAll, expect, it } from 'vitest';
import { scale, tool } from './model.ts';
import { World } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

it("accepts the IDs in user and system messages, except those in the turn's prompt", async () => {
  const run = await world.start({ stage: { plan: { agent: true } } });
  (await run.next()).finish('Scale web-103.');
  const first = await run.next();
  const { prompt } = first.turn;
  const messages = [
    { role: 'system', content: 'You look after web-101.' },
    { role: 'user', content: [{ type: 'text', text: `${prompt}\nAnd web-102, please.` }] },
    { role: 'user', content: JSON.stringify({ prompt }) },
    { role: 'assistant', content: 'I will scale web-104.' },
    { role: 'user', content: [{ type: 'tool_result', content: 'There is no web-104.' }] },
  ];
  const ids = ['web-101', 'web-102', 'web-103', 'web-104'];
  const { results } = await first.step(...ids.map((id) => tool('scaleAfter', messages, ...scale(id).input)));

  expect(results).toMatchObject(['completed', 'completed', 'refused', 'refused'].map((outcome) => ({ outcome })));
});

it('accepts an ID that is a key in an output', async () => {
  const run = await world.start();
  const reported = await (await run.next()).step(tool('output', 'load', { 'web-417': 0.9 }));

  expect((await reported.step(scale('web-417'))).results).toMatchObject([{ outcome: 'completed' }]);
});

// Released workflows have recorded these commands, and must replay.
it.each([
  ['web-417', 0],
  ['\\nweb-417', 1],
])('a proposal at the size limit that has seen %s starts %i child workflows', async (seen, count) => {
  const run = await world.start();
  const action = { kind: 'scale', target: { service: 'web-417' }, payload: {} };
  const { length } = JSON.stringify({ action, reason: '', type: 'proposal', id: '1', seen: [] });
  await (await run.next()).step(tool('propose', { action, reason: ' '.repeat(500_000 - length), seen }));

  const { events } = await run.turn().fetchHistory();
  expect(events?.filter((event) => event.startChildWorkflowExecutionInitiatedEventAttributes)).toHaveLength(count);
});
