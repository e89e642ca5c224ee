import { ActivityFailure, TimeoutFailure } from '@temporalio/common';
import { expect, it } from 'vitest';
import { describeFailure } from '../../src/workflows/shared/failures.ts';

it.each([
  ['carryOut', 'START_TO_CLOSE', 'within its timeout'],
  ['carryOut', 'HEARTBEAT', 'stopped responding'],
  ['openTurn', 'SCHEDULE_TO_CLOSE', "didn't finish its task in time"],
] as const)('names the cause if %s ends with a timeout of the type %s', (activity, type, cause) => {
  const timeout = new TimeoutFailure('Timed out', undefined, type);

  expect(describeFailure(new ActivityFailure('Failed', activity, '1', 'TIMEOUT', 'worker', timeout))).toContain(cause);
});
