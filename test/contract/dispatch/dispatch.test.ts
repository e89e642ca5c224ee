import { expect, it } from 'vitest';
import { DispatchInput } from '../../../src/contract/dispatch/dispatch.ts';

it.each(['run', 'stage', 'agent', 'requester'])('the %s of an action must not contain control characters', (field) => {
  const action = { kind: 'note', target: {}, payload: {} };
  const request = {
    draftId: 'x'.repeat(22),
    action,
    agent: 'worker-1',
    run: 'run-1',
    requester: 'gus',
    approval: 'none',
  };

  expect(DispatchInput.safeParse(request).error).toBeUndefined();
  expect(DispatchInput.safeParse({ ...request, [field]: 'a\0' }).error?.issues).toMatchObject([
    { path: [field], message: expect.stringContaining('control') as string },
  ]);
});
