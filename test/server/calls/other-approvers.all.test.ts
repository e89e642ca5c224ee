import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MESSAGE_AUDIENCE } from '../../../src/display/message/message-request.ts';
import { listDuplicateWarnings } from '../../../src/display/request/duplicate-warnings.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';

const RULES = `
ask:
  - { tool: refund, when: context.team == 'hr', approvers: [hanna] }
  - { tool: refund, when: context.team == 'sales', approvers: [sam] }
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

it.each([
  ['hr', 'hanna', true],
  ['sales', 'sam', false],
])("warns %s of a possible duplicate of hr's call, and %s may read that call: %s", async (team, by, isQuoted) => {
  const { store } = world.mandate;
  const refund = { session: randomUUID(), tool: 'refund' };
  const first = { ...refund, input: { amount: 5, reason: 'marked' }, context: { team: 'hr' } };
  const second = { ...refund, input: { amount: 5, reason: 'late' }, context: { team } };
  const { id: firstId = '' } = await world.call(first);
  await castVote(world.client, firstId, { by: 'hanna', verdict: 'approve' });
  expect(await world.call(first)).toMatchObject({ status: 'run' });

  const { id = '' } = await world.call(second);
  const state = await until('the request', async () => {
    const stored = await store.toolCalls.get(id);
    return stored?.state.question && stored.state;
  });

  const shown = await listDuplicateWarnings(state, store, MESSAGE_AUDIENCE);
  expect(shown).toMatchObject([{ link: { path: `/requests/${firstId}`, isApproved: true } }]);
  expect(state.draft.call.concern).toContain(firstId);
  expect(JSON.stringify([state, shown, await world.client.request(id)]).includes('marked')).toBe(isQuoted);
  await castVote(world.client, id, { by, verdict: 'approve' });
  expect(await world.call(second)).toMatchObject({ status: 'run', id });
});
