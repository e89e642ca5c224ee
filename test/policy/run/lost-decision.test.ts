import { expect, it } from 'vitest';
import type { ApprovalState } from '../../../src/policy/approval/state.ts';
import { toRequestStageEnd } from '../../../src/policy/run/stage-end.ts';

it.each([
  [undefined, 'backup was restored'],
  ['Terminated', 'was terminated'],
])('tells a restore from a termination if an undecided request has ended with the error %s', (error, cause) => {
  const end = toRequestStageEnd({ status: 'pending' } as ApprovalState, error);

  expect(end).toMatchObject({ status: 'failed', error: expect.stringContaining(cause) });
});
