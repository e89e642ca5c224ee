import { expect, it } from 'vitest';
import { readStarterInputs } from '../../../src/activities/approval/starter-inputs.ts';

function read(inputs: object) {
  const run = { isNamed: true, request: { requester: 'gus', inputs } };
  return readStarterInputs('r1', { runs: { get: async () => run } } as never);
}

it("doesn't show approvers the optional inputs that a starter left out", async () => {
  expect(await read({ count: 0, until: null })).toEqual({ starter: 'gus', values: { count: 0 } });
  expect(await read({ until: null })).toBeUndefined();
});
