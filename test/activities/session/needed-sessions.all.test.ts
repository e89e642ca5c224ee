import { expect, it, vi } from 'vitest';
import { createSessionCheck } from '../../../src/activities/session/needed-sessions.ts';
import { addSessionCall } from '../../../src/policy/agent/sessions.ts';
import { openPaymentRuns } from '../plan/payment-run.ts';

it("reads the record of a waiting session's agent only after it has changed", async () => {
  const { start, desk } = await openPaymentRuns();
  const { agents } = desk.store;
  const { agentId } = await start();
  const holdOn = (executor: string) =>
    agents.update(agentId, (changing) => {
      changing.agent = addSessionCall(changing.agent, { server: 'bank', callId: 'first' }, executor);
    });
  const owner = (await holdOn('here')).sessions!.owner;
  const isNeeded = createSessionCheck('here', desk.store);
  const readRecord = vi.spyOn(agents, 'get');

  expect([await isNeeded(agentId, owner), await isNeeded(agentId, owner)]).toEqual([true, true]);
  expect(readRecord).toHaveBeenCalledTimes(1);

  await holdOn('elsewhere');
  expect(await isNeeded(agentId, owner)).toBe(false);
});
