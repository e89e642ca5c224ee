import { expect, it } from 'vitest';
import { joinStageError, splitStageError } from '../../../src/policy/run/stage-error.ts';

it("keeps an agent's own error apart from how its program ended", () => {
  const parts = { reason: 'The backup failed: no space.', details: 'Its program exited with code 1.' };

  expect(splitStageError(joinStageError(parts))).toEqual(parts);
});

it.each([
  ['The shop is closed. EXECUTE failed: The agent stopped.', 'The shop is closed.', 'The agent stopped.'],
  ['PLAN failed: the request is too large.', 'The request is too large.', ''],
  ['Rejected by ana: too bold. Try again with: mandate run --of run-1', 'Rejected by ana: too bold.', ''],
  ['No action ran. Start the stage again with: mandate run --of run-1', 'No action ran.', ''],
])('reads the error of an earlier version without its phase and command: %s', (error, reason, details) => {
  expect(splitStageError(error)).toEqual({ reason, details });
});
