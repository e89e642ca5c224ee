import { afterAll, beforeAll, expect, it } from 'vitest';
import { newId } from '../../../src/lib/new-id.ts';
import { HookWorld } from '../../support/hook-world.ts';

let world: HookWorld;
beforeAll(async () => {
  world = await HookWorld.start();
});
afterAll(() => world.stop());

const because = { by: 'olga', reason: 'it deletes too much' };

it.each([
  ['all sessions of a client', 'claude', ['one', 'two'], []],
  ['one session', 'claude/one', ['one'], ['two']],
])('stops %s at the next call until the agent is reinstated', async (_what, agent, stopped, running) => {
  const answers = (sessions: readonly string[]): Promise<string[]> =>
    Promise.all(sessions.map((session) => world.call('ls', { session })));
  const order = (order: 'revoke' | 'reinstate'): Promise<unknown> =>
    world.client.orderAgent({ ...because, agent, order });
  expect(await order('revoke')).toMatchObject({ outcome: 'accepted' });

  for (const answer of await answers(stopped)) {
    expect(answer).toContain(`olga has revoked your agent ${agent}: it deletes too much. Stop now`);
  }
  expect(await answers(running)).toEqual(running.map(() => 'mandate '));
  expect(await world.client.agent(agent)).toMatchObject({ agent, revocation: because });
  expect(await order('reinstate')).toMatchObject({ outcome: 'accepted' });
  expect(await answers(stopped)).toEqual(stopped.map(() => 'mandate '));
});

it('refuses a call that was approved after its agent was revoked', async () => {
  world.waitFor('5m');
  const call = world.call('npm publish', { session: 'waits' });
  await world.requestAbout('npm publish');
  await world.client.orderAgent({ ...because, agent: 'claude/waits', order: 'revoke' });
  await world.decide('npm publish', 'approve');

  expect(await call).toContain('has revoked your agent');
  await world.client.orderAgent({ ...because, agent: 'claude/waits', order: 'reinstate' });
  expect(await world.call('npm publish', { session: 'waits' })).toBe('mandate ');
});

it('stops agents by a revocation or a global stop without a worker', async () => {
  const { store } = world.mandate;
  await world.mandate.rest();
  const order = { ...because, time: new Date().toISOString() };
  await store.trust.setRevoked({ ...order, agent: 'codex', order: 'revoke', orderId: newId() });
  await store.globalStops.stopEverything({ ...order, orderId: newId() });

  expect(await world.call('ls')).toContain('olga has stopped all agents: it deletes too much. Stop now');
  for (let step = 0; step < 3; step += 1) await store.globalStops.resumeNextStep({ ...order, orderId: newId() });
  expect(await world.call('ls')).toBe('mandate ');
  expect(await world.call('ls', { client: 'codex' })).toContain('olga has revoked your agent codex');
  const [last] = (await world.mandate.store.ledger.listEntries({ run: 'session/codex/s1' })).slice(-1);
  expect(last).toMatchObject({ type: 'call.denied', body: { rule: 'stopped', because: 'it deletes too much' } });
});
